# Written by scripts/record-kubernetes.ts.
pod-restart-keeps-others:
  kubernetes: v1.34.3
  digest: fcc987b6a262
  answers:
    - accepted
    - ""
    - |-
      start
      start
    - ready: 1
    - b
pod-restart-after-success:
  kubernetes: v1.34.3
  digest: ca6a3bab14d4
  answers:
    - accepted
    - ""
    - |-
      start
      start
    - ready: 1
pod-restart-single-container:
  kubernetes: v1.34.3
  digest: b8cd77ac627e
  answers:
    - accepted
    - |-
      init
      start
      start
pod-unready-while-restarting:
  kubernetes: v1.34.3
  digest: c314486e97b5
  answers:
    - accepted
    - ""
    - unready: 1
    - ""
    - ready: 1
pod-restart-on-failure:
  kubernetes: v1.34.3
  digest: 812092e679c9
  answers:
    - accepted
    - succeeded: 1
    - |-
      a
      a
      b
pod-never-others-run-on:
  kubernetes: v1.34.3
  digest: d51bc45c3780
  answers:
    - accepted
    - ""
    - unready: 1
    - null
    - a
    - failed: 1
pod-init-order:
  kubernetes: v1.34.3
  digest: 7f7989ce8246
  answers:
    - accepted
    - |-
      one
      two
      main
pod-init-retried:
  kubernetes: v1.34.3
  digest: ad1eb7f705a2
  answers:
    - accepted
    - |-
      one
      two
      two
pod-init-fails-never:
  kubernetes: v1.34.3
  digest: da7f50d6802b
  answers:
    - accepted
    - failed: 1
    - one
pod-exec-in-init:
  kubernetes: v1.34.3
  digest: 58300654463d
  answers:
    - accepted
    - waiting
    - unready: 1
    - ""
    - ready: 1
    - from exec
pod-exec-while-unready:
  kubernetes: v1.34.3
  digest: 2b4deb02455c
  answers:
    - accepted
    - sealed
    - unready: 1
    - ""
    - ready: 1
    - ""
    - unready: 1
    - still here
pod-sidecar-startup:
  kubernetes: v1.34.3
  digest: c0f32b2210bd
  answers:
    - accepted
    - |-
      side
      init
pod-sidecar-ready-after-main:
  kubernetes: v1.34.3
  digest: d6981b5e0316
  answers:
    - accepted
    - ready: 1
pod-sidecar-restarted:
  kubernetes: v1.34.3
  digest: 49220b2e5f59
  answers:
    - accepted
    - ""
    - |-
      side
      side
    - ""
    - succeeded: 1
pod-liveness-hook-and-signal:
  kubernetes: v1.34.3
  digest: a16e910f809b
  answers:
    - accepted
    - ""
    - |-
      start
      preStop
      TERM
      start
    - ready: 1
pod-liveness-kills:
  kubernetes: v1.34.3
  digest: 3381c79a8ec9
  answers:
    - accepted
    - ""
    - |-
      start
      start
pod-liveness-on-failure:
  kubernetes: v1.34.3
  digest: 088cec75d01d
  answers:
    - accepted
    - ""
    - |-
      start
      TERM
      start
pod-startup-probe-restarts:
  kubernetes: v1.34.3
  digest: 277c1e75d327
  answers:
    - accepted
    - |-
      start
      start
pod-startup-holds-other-probes:
  kubernetes: v1.34.3
  digest: 24afca5a6751
  answers:
    - accepted
    - up
pod-post-start-order:
  kubernetes: v1.34.3
  digest: bb3b0beaa39e
  answers:
    - accepted
    - |-
      hook
      b
pod-post-start-fails:
  kubernetes: v1.34.3
  digest: b6475c56e0bf
  answers:
    - accepted
    - |-
      hook
      hook
pod-http-probe-request:
  kubernetes: v1.34.3
  digest: 30be72aff02d
  answers:
    - accepted
    - |-
      HTTP_ACCEPT=*/*
      HTTP_HOST=IP:8080
      HTTP_USER_AGENT=kube-probe/VERSION
      HTTP_X_OWN=mine
      QUERY_STRING=a=b
      REQUEST_METHOD=GET
pod-http-probe-redirect:
  kubernetes: v1.34.3
  digest: fb355444bc7f
  answers:
    - accepted
    - ""
    - unready: 1
    - ""
    - ready: 1
pod-probe-not-on-loopback:
  kubernetes: v1.34.3
  digest: 183468fd81fd
  answers:
    - accepted
    - listening
    - null
    - unready: 1
    - ""
    - ready: 1
pod-environment:
  kubernetes: v1.34.3
  digest: 6d5491971fb6
  answers:
    - accepted
    - |-
      HOME=/root
      HOSTNAME=p
      T_COPY=<a$(HOME) b>
      T_EARLY=$(T_LATE)
      T_EMPTY=
      T_LATE=own-$(T_one)-$(T_NONE)
      T_SECRET=a$(HOME) b
      T_one=own
      T_two=2
pod-downward-api:
  kubernetes: v1.34.3
  digest: d7d1bc9809cd
  answers:
    - accepted
    - |-
      T_ACCOUNT=default
      T_CPU=2
      T_LABEL=x
      T_MEMORY=64
      T_REQUEST=67108864
      T_SPACE=pod-downward-api
      app="x"
      tier="y"
      p
pod-command-and-folder:
  kubernetes: v1.34.3
  digest: eaeeb67b5891
  answers:
    - accepted
    - |-
      two words|$(WORD)||/new/folder|1|0022
      /new/folder
pod-users:
  kubernetes: v1.34.3
  digest: 70ca2c033662
  answers:
    - accepted
    - |-
      uid=1234 gid=0(root) groups=0(root)
      /
      /
    - |-
      uid=1000(app) gid=1000(app) groups=1000(app),1001(extra)
      /home/app
    - |-
      uid=1234 gid=77 groups=77
      /
pod-groups:
  kubernetes: v1.34.3
  digest: 4955cf113811
  answers:
    - accepted
    - |-
      77
      88
      99
      /v 2777 0:88
      /v/new 644 1234:88
      /s/password 440 0:88
      o
pod-kubelet-files:
  kubernetes: v1.34.3
  digest: 16cd8e02768e
  answers:
    - accepted
    - |-
      /etc/hosts 644 0:0
      /etc/hostname 644 0:0
      /etc/resolv.conf 644 0:0
      /dev/termination-log 666 0:0
      /dev/shm 1777 0:0
      /v 777 0:0
      bye
      p
pod-data-files:
  kubernetes: v1.34.3
  digest: a5f219825c3f
  answers:
    - accepted
    - |-
      /none:

      /s:
      deep

      /www:
      dotted.key
      one
      two
      /www/dotted.key 644 0:0
      /www/one 644 0:0
      /www/two 644 0:0
      /s/deep 755 0:0
      /s/deep/file 444 0:0
      /etc/single 644 0:0
      /www/one is read-only
      /www/new is read-only
      /s/new is read-only
      /etc/single is read-only
pod-sub-path:
  kubernetes: v1.34.3
  digest: 79815660d6d1
  answers:
    - accepted
    - |-
      /www 777 0:0
      /www/a 777 0:0
      /part 777 0:0
      /www
      /www/a
      /www/a/b
      /www/a/b/file
pod-new-claim:
  kubernetes: v1.34.3
  digest: d2af8ea0cc4a
  answers:
    - accepted
    - |-
      /v 777 0:0
      /v/file 644 1234:1234
pod-capabilities:
  kubernetes: v1.34.3
  digest: e7b081729736
  answers:
    - accepted
    - |-
      CapEff:	00000000a80425fb
      CapBnd:	00000000a80425fb
      NoNewPrivs:	0
    - |-
      CapEff:	0000000000000400
      CapBnd:	0000000000000400
      NoNewPrivs:	1
    - |-
      CapEff:	0000000000000000
      CapBnd:	00000000a80405fb
      NoNewPrivs:	0
pod-read-only-root:
  kubernetes: v1.34.3
  digest: efe39b3aabe1
  answers:
    - accepted
    - |-
      /v/x is writable
      /dev/shm/x is writable
      /etc/hosts is writable
      /dev/termination-log is writable
pod-shared-memory-and-network:
  kubernetes: v1.34.3
  digest: c25a891a7b17
  answers:
    - accepted
    - |-
      hello
      shared
      65536
      [exit 1]
pod-shared-processes:
  kubernetes: v1.34.3
  digest: 145d1bf9f25d
  answers:
    - accepted
    - "1"
    - ""
    - |-
      start
      start
pod-host-names:
  kubernetes: v1.34.3
  digest: 0ceb4e0fb469
  answers:
    - accepted
    - |-
      own
      own
      1
      one.example
      two.example
pod-memory-volume:
  kubernetes: v1.34.3
  digest: 8efca31b230a
  answers:
    - accepted
    - |-
      tmpfs
      1024
