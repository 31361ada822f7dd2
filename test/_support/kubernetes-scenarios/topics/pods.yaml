# What the containers of a pod observe. Most record events in /v/log, since Kubernetes shows only the output of the last start.
x-pod: &pod {apiVersion: v1, kind: Pod, metadata: {name: p}}
x-spec: &spec
  terminationGracePeriodSeconds: 1
  volumes: [{name: v, emptyDir: {}}]
x-box: &box
  name: a
  image: box:1
  command: [sleep, '9999']
  volumeMounts: [{name: v, mountPath: /v}]
x-idle: &idle {<<: *box, name: idle}
x-probe: &probe {periodSeconds: 1, timeoutSeconds: 20, failureThreshold: 2}
x-data: &data
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: data}
  data: {one: '1', two: "2\n", dotted.key: x}
x-secret: &secret
  apiVersion: v1
  kind: Secret
  metadata: {name: secret}
  stringData: {password: 'a$(HOME) b', other: o}

pod-restart-keeps-others:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo start $(ls /tmp) >> /v/log; touch /tmp/own; until [ -e /v/end ]; do sleep 1; done; rm /v/end; exit 3']
            - <<: *box
              name: b
              command: [sh, -c, 'echo b >> /v/others; hostname -i > /v/address; sleep 9999']
  - exec: pod/p
    container: b
    run: 'touch /v/end'
  - exec: pod/p
    container: b
    run: 'cat /v/log'
    until: 'start\s+start'
  - {pods: pod/p, until: {ready: 1}}
  - exec: pod/p
    container: a
    run: 'cat /v/others; [ "$(hostname -i)" = "$(cat /v/address)" ]'

pod-restart-after-success:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo start >> /v/log; until [ -e /v/end ]; do sleep 1; done; rm /v/end']
            - *idle
  - exec: pod/p
    container: idle
    run: 'touch /v/end'
  - exec: pod/p
    container: idle
    run: 'cat /v/log'
    until: 'start\s+start'
  - {pods: pod/p, until: {ready: 1}}

pod-restart-single-container:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          initContainers:
            - <<: *box
              name: init
              command: [sh, -c, 'echo init >> /v/log']
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo start >> /v/log; [ -e /v/ran ] || { touch /v/ran; exit 1; }; sleep 9999']
              readinessProbe: {<<: *probe, exec: {command: [sh, -c, '[ $(grep -c start /v/log) = 2 ]']}}
  - exec: pod/p
    run: 'cat /v/log'

pod-unready-while-restarting:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, '[ -e /v/broken ] && exit 1; until [ -e /v/end ]; do sleep 1; done; rm /v/end; exit 1']
            - *idle
  - exec: pod/p
    container: idle
    run: 'touch /v/broken /v/end'
  - {pods: pod/p, until: {unready: 1}}
  - exec: pod/p
    container: idle
    run: 'rm /v/broken'
  - {pods: pod/p, until: {ready: 1}}

pod-restart-on-failure:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          restartPolicy: OnFailure
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo a >> /v/a; [ $(wc -l < /v/a) = 2 ]']
            - <<: *box
              name: b
              command: [sh, -c, 'echo b >> /v/b']
            - <<: *box
              name: last
              command: [sh, -c, 'until [ $(wc -l < /v/a) = 2 ]; do sleep 1; done 2>/dev/null; sleep 4; cat /v/a /v/b']
    detach: true
  - {pods: pod/p, until: {succeeded: 1}}
  - {logs: pod/p}

pod-never-others-run-on:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          restartPolicy: Never
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'until [ -e /v/end ]; do sleep 1; done; rm /v/end; echo a >> /v/log; exit 1']
            - <<: *box
              name: b
              command: [sh, -c, 'until [ -e /v/last ]; do sleep 1; done; sleep 3']
  - exec: pod/p
    container: b
    run: 'touch /v/end'
  - {pods: pod/p, until: {unready: 1}}
  - sleep: 4
  - exec: pod/p
    container: b
    run: 'cat /v/log; touch /v/last'
  - {pods: pod/p, until: {failed: 1}}

pod-init-order:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          initContainers:
            - <<: *box
              name: one
              command: [sh, -c, 'sleep 2; echo one >> /v/log']
            - <<: *box
              name: two
              command: [sh, -c, 'echo two >> /v/log']
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo main >> /v/log; sleep 9999']
  - exec: pod/p
    run: 'cat /v/log'
    until: 'main'

pod-init-retried:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          initContainers:
            - <<: *box
              name: one
              command: [sh, -c, 'echo one >> /v/log']
            - <<: *box
              name: two
              command: [sh, -c, 'echo two >> /v/log; [ $(grep -c two /v/log) = 2 ]']
          containers:
            - *idle
  - exec: pod/p
    run: 'cat /v/log'

pod-init-fails-never:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          restartPolicy: Never
          initContainers:
            - <<: *box
              name: one
              command: [sh, -c, 'echo one; exit 2']
            - <<: *box
              name: two
              command: [sh, -c, 'echo two']
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo main']
    detach: true
  - {pods: pod/p, until: {failed: 1}}
  - {logs: pod/p}

pod-exec-in-init:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          initContainers:
            - <<: *box
              name: init
              command: [sh, -c, 'echo waiting; until [ -e /v/end ]; do sleep 1; done; rm /v/end; sleep 3']
          containers:
            - *idle
    detach: true
  - {logs: pod/p, until: waiting}
  - {pods: pod/p, until: {unready: 1}}
  - exec: pod/p
    container: init
    run: 'echo from exec > /v/log; touch /v/end'
  - {pods: pod/p, until: {ready: 1}}
  - exec: pod/p
    run: 'cat /v/log'

pod-exec-while-unready:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo sealed; sleep 9999']
              readinessProbe: {<<: *probe, exec: {command: [test, -e, /v/open]}}
    detach: true
  - {logs: pod/p, until: sealed}
  - {pods: pod/p, until: {unready: 1}}
  - exec: pod/p
    run: 'touch /v/open'
  - {pods: pod/p, until: {ready: 1}}
  - exec: pod/p
    run: 'rm /v/open'
  - {pods: pod/p, until: {unready: 1}}
  - exec: pod/p
    run: 'echo still here'

pod-sidecar-startup:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          initContainers:
            - <<: *box
              name: side
              command: [sh, -c, 'sleep 3; echo side >> /v/log; sleep 9999']
              restartPolicy: Always
              startupProbe: {<<: *probe, failureThreshold: 60, exec: {command: [test, -e, /v/log]}}
            - <<: *box
              name: init
              command: [sh, -c, 'echo init >> /v/log']
          containers:
            - *idle
  - exec: pod/p
    container: idle
    run: 'cat /v/log'

pod-sidecar-ready-after-main:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          initContainers:
            - <<: *box
              name: side
              command: [sh, -c, 'sleep 9999']
              restartPolicy: Always
              readinessProbe: {<<: *probe, exec: {command: [test, -e, /v/main]}}
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'touch /v/main; sleep 9999']
  - {pods: pod/p, until: {ready: 1}}

pod-sidecar-restarted:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          restartPolicy: Never
          initContainers:
            - <<: *box
              name: side
              command: [sh, -c, 'echo side >> /v/log; until [ -e /v/end ]; do sleep 1; done; rm /v/end']
              restartPolicy: Always
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'until [ -e /v/last ]; do sleep 1; done; sleep 3']
  - exec: pod/p
    container: a
    run: 'touch /v/end'
  - exec: pod/p
    container: a
    run: 'cat /v/log'
    until: 'side\s+side'
  - exec: pod/p
    container: a
    run: 'touch /v/last'
  - {pods: pod/p, until: {succeeded: 1}}

pod-liveness-hook-and-signal:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          terminationGracePeriodSeconds: 20
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'trap ''echo TERM >> /v/log; exit 0'' TERM; echo start >> /v/log; sleep 9999 & wait']
              livenessProbe: {<<: *probe, exec: {command: [test, '!', -e, /tmp/sick]}}
              lifecycle: {preStop: {exec: {command: [sh, -c, 'echo preStop >> /v/log']}}}
            - <<: *box
              name: idle
              command: [sh, -c, 'trap exit TERM; sleep 9999 & wait']
  - exec: pod/p
    container: a
    run: 'touch /tmp/sick'
  - exec: pod/p
    container: idle
    run: 'cat /v/log'
    until: 'start[^]*start'
  - {pods: pod/p, until: {ready: 1}}

pod-liveness-kills:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'trap ''echo ignored >> /v/log'' TERM; echo start >> /v/log; while :; do sleep 9999 & wait; done']
              livenessProbe: {<<: *probe, exec: {command: [test, '!', -e, /tmp/sick]}}
            - *idle
  - exec: pod/p
    container: a
    run: 'touch /tmp/sick'
  - exec: pod/p
    container: idle
    run: 'grep start /v/log'
    until: 'start\s+start'

pod-liveness-on-failure:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          restartPolicy: OnFailure
          terminationGracePeriodSeconds: 20
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'trap ''echo TERM >> /v/log; exit 0'' TERM; echo start >> /v/log; sleep 9999 & wait']
              livenessProbe: {<<: *probe, exec: {command: [test, '!', -e, /tmp/sick]}}
            - <<: *box
              name: idle
              command: [sh, -c, 'trap exit TERM; sleep 9999 & wait']
  - exec: pod/p
    container: a
    run: 'touch /tmp/sick'
  - exec: pod/p
    container: idle
    run: 'cat /v/log'
    until: 'start[^]*start'

pod-startup-probe-restarts:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo start >> /v/log; sleep 9999']
              startupProbe: {<<: *probe, failureThreshold: 4, exec: {command: [sh, -c, '[ $(wc -l < /v/log) -ge 2 ]']}}
  - exec: pod/p
    run: 'cat /v/log'

pod-startup-holds-other-probes:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'sleep 4; touch /v/up; sleep 9999']
              startupProbe: {<<: *probe, failureThreshold: 60, exec: {command: [test, -e, /v/up]}}
              livenessProbe: &early {<<: *probe, exec: {command: [sh, -c, '[ -e /v/up ] || touch /v/early']}}
              readinessProbe: *early
  - exec: pod/p
    run: 'ls /v'

pod-post-start-order:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'sleep 9999']
              lifecycle: {postStart: {exec: {command: [sh, -c, 'sleep 3; echo hook >> /v/log']}}}
            - <<: *box
              name: b
              command: [sh, -c, 'echo b >> /v/log; sleep 9999']
  - exec: pod/p
    container: b
    run: 'cat /v/log'
    until: '^b'

pod-post-start-fails:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'sleep 9999']
              lifecycle: {postStart: {exec: {command: [sh, -c, 'echo hook >> /v/log; [ $(wc -l < /v/log) = 2 ]']}}}
  - exec: pod/p
    run: 'cat /v/log'

pod-http-probe-request:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              command:
                - sh
                - -c
                - |
                  mkdir /www/cgi-bin; cd /www/cgi-bin
                  printf '#!/bin/sh\nenv > /v/env; mv /v/env /v/request; echo' > ok
                  chmod +x *; exec httpd -f -p 8080 -h /www
              env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
              ports: [{name: web, containerPort: 8080}]
              readinessProbe:
                <<: *probe
                httpGet: {port: web, path: '/cgi-bin/ok?a=b', httpHeaders: [{name: X-Own, value: mine}]}
  - exec: pod/p
    run: |
      grep -E '^(HTTP_(HOST|USER_AGENT|ACCEPT|X_OWN)|QUERY_STRING|REQUEST_METHOD)=' /v/request |
        sed "s/$IP/IP/; s,probe/.*,probe/VERSION," | sort

pod-http-probe-redirect:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              command:
                - sh
                - -c
                - |
                  mkdir /www/cgi-bin; cd /www/cgi-bin
                  printf '#!/bin/sh\necho "HTTP/1.0 302 Found"; echo "Location: /state"; echo' > moved
                  echo ok > /www/state
                  chmod +x *; exec httpd -f -p 8080 -h /www
              readinessProbe: {<<: *probe, httpGet: {port: 8080, path: /cgi-bin/moved}}
  - exec: pod/p
    run: 'rm /www/state'
  - {pods: pod/p, until: {unready: 1}}
  - exec: pod/p
    run: 'echo ok > /www/state'
  - {pods: pod/p, until: {ready: 1}}

pod-probe-not-on-loopback:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'httpd -p 127.0.0.1:8080 -h /www; echo listening; sleep 9999']
              readinessProbe: {<<: *probe, tcpSocket: {port: 8080}}
    detach: true
  - {logs: pod/p, until: listening}
  - sleep: 5
  - {pods: pod/p}
  - exec: pod/p
    run: 'httpd -p "$(hostname -i | cut -d" " -f1):8080" -h /www'
  - {pods: pod/p, until: {ready: 1}}

pod-environment:
  - apply:
      - *data
      - *secret
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'env > /v/env; sleep 9999']
              envFrom: [{configMapRef: {name: data}, prefix: T_}, {secretRef: {name: absent, optional: true}}]
              env:
                - {name: T_one, value: own}
                - {name: T_EARLY, value: '$(T_LATE)'}
                - {name: T_LATE, value: '$(T_one)-$$(T_one)-$(T_NONE)'}
                - {name: T_EMPTY}
                - {name: T_SECRET, valueFrom: {secretKeyRef: {name: secret, key: password}}}
                - {name: T_COPY, value: '<$(T_SECRET)>'}
                - {name: T_OPTIONAL, valueFrom: {configMapKeyRef: {name: data, key: none, optional: true}}}
  - exec: pod/p
    run: 'env | grep -E ''^(T_|HOSTNAME=|HOME=)'' | sort'

pod-downward-api:
  - apply:
      - <<: *pod
        metadata: {name: p, labels: {app: x, tier: y}}
        spec:
          <<: *spec
          volumes:
            - {name: v, emptyDir: {}}
            - name: facts
              downwardAPI:
                items:
                  - {path: labels, fieldRef: {fieldPath: metadata.labels}}
                  - {path: sub/name, fieldRef: {fieldPath: metadata.name}}
          containers:
            - <<: *box
              resources: {requests: {cpu: 10m}, limits: {cpu: 1500m, memory: 64Mi}}
              volumeMounts: [{name: facts, mountPath: /facts}]
              env:
                - {name: T_SPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
                - {name: T_LABEL, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
                - {name: T_ACCOUNT, valueFrom: {fieldRef: {fieldPath: spec.serviceAccountName}}}
                - {name: T_CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
                - {name: T_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
                - {name: T_REQUEST, valueFrom: {resourceFieldRef: {resource: requests.memory}}}
  - exec: pod/p
    run: 'env | grep ^T_ | sort; cat /facts/labels; echo; cat /facts/sub/name'

pod-command-and-folder:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              command: [sh, -c, 'echo "$0|$1|$2|$PWD|$$$$|$(umask)" > /v/log; sleep 9999']
              args: ['$(WORD)', '$$(WORD)', '']
              env: [{name: WORD, value: two words}]
              workingDir: /new/folder
  - exec: pod/p
    run: 'cat /v/log; pwd'
    until: 'words'

pod-users:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - {<<: *box, name: unknown, securityContext: {runAsUser: 1234}, command: [sh, -c, 'echo $HOME > /v/home; sleep 9999']}
            - {<<: *box, name: image, image: 'box:app'}
            - {<<: *box, name: group, image: 'box:app', securityContext: {runAsUser: 1234, runAsGroup: 77}}
  - exec: pod/p
    container: unknown
    run: 'id; echo $HOME; cat /v/home'
  - exec: pod/p
    container: image
    run: 'id; echo $HOME'
  - exec: pod/p
    container: group
    run: 'id; echo $HOME'

pod-groups:
  - apply:
      - *secret
      - <<: *pod
        spec:
          <<: *spec
          securityContext: {runAsUser: 1234, runAsGroup: 77, fsGroup: 88, supplementalGroups: [99]}
          volumes: [{name: v, emptyDir: {}}, {name: s, secret: {secretName: secret, defaultMode: 256}}]
          containers: [{<<: *box, volumeMounts: [{name: v, mountPath: /v}, {name: s, mountPath: /s}]}]
  - exec: pod/p
    run: 'id -G | tr '' '' ''\n'' | sort; touch /v/new; stat -L -c ''%n %a %u:%g'' /v /v/new /s/password; cat /s/other'

pod-kubelet-files:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          securityContext: {runAsUser: 1234}
          containers: [*box]
  - exec: pod/p
    run: |
      stat -c '%n %a %u:%g' /etc/hosts /etc/hostname /etc/resolv.conf /dev/termination-log /dev/shm /v
      echo bye > /dev/termination-log && cat /dev/termination-log /etc/hostname

pod-data-files:
  - apply:
      - *data
      - *secret
      - <<: *pod
        spec:
          <<: *spec
          volumes:
            - {name: c, configMap: {name: data}}
            - {name: s, secret: {secretName: secret, items: [{key: other, path: deep/file, mode: 292}]}}
            - {name: none, configMap: {name: absent, optional: true}}
          containers:
            - <<: *box
              volumeMounts:
                - {name: c, mountPath: /www}
                - {name: s, mountPath: /s}
                - {name: none, mountPath: /none}
                - {name: c, mountPath: /etc/single, subPath: two}
  - exec: pod/p
    run: |
      ls /www /s /none; stat -L -c '%n %a %u:%g' /www/* /s/deep /s/deep/file /etc/single
      for file in /www/one /www/new /s/new /etc/single; do (echo x > $file) 2>/dev/null || echo $file is read-only; done

pod-sub-path:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          securityContext: {runAsUser: 1234, runAsGroup: 1234}
          volumes: [{name: v, emptyDir: {}}]
          containers: [{<<: *box, volumeMounts: [{name: v, mountPath: /www}, {name: v, mountPath: /part, subPath: a/b}]}]
  - exec: pod/p
    run: 'stat -c ''%n %a %u:%g'' /www /www/a /part; touch /part/file; find /www'

pod-new-claim:
  - apply:
      - apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
      - <<: *pod
        spec:
          <<: *spec
          securityContext: {runAsUser: 1234, runAsGroup: 1234}
          volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]
          containers: [*box]
  - exec: pod/p
    run: 'touch /v/file; stat -c ''%n %a %u:%g'' /v /v/file'

pod-capabilities:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - *box
            - {<<: *box, name: few, securityContext: {capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}, allowPrivilegeEscalation: false}}
            - {<<: *box, name: user, securityContext: {runAsUser: 1234, capabilities: {drop: [NET_RAW]}}}
  - exec: pod/p
    container: a
    run: 'grep -E ''^(Cap(Eff|Bnd)|NoNewPrivs)'' /proc/1/status'
  - exec: pod/p
    container: few
    run: 'grep -E ''^(Cap(Eff|Bnd)|NoNewPrivs)'' /proc/1/status'
  - exec: pod/p
    container: user
    run: 'grep -E ''^(Cap(Eff|Bnd)|NoNewPrivs)'' /proc/1/status'

pod-read-only-root:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers: [{<<: *box, securityContext: {readOnlyRootFilesystem: true}}]
  - exec: pod/p
    run: |
      for file in /tmp/x /v/x /dev/shm/x /etc/hosts /etc/resolv.conf /etc/hostname /dev/termination-log; do
        (echo >> $file) 2>/dev/null && echo $file is writable
      done; true

pod-shared-memory-and-network:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo shared > /dev/shm/file; echo hello > /www/index.html; httpd -f -p 8080 -h /www']
            - *idle
  - exec: pod/p
    container: idle
    run: 'wget -qO- 127.0.0.1:8080; cat /dev/shm/file; df -k /dev/shm | awk ''NR > 1 { print $2 }''; pidof httpd'
    until: 'hello'

pod-shared-processes:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          shareProcessNamespace: true
          containers:
            - <<: *box
              name: a
              command: [sh, -c, 'echo start >> /v/log; exec httpd -f -p 8080 -h /www']
            - *idle
  - exec: pod/p
    container: idle
    run: 'pidof httpd | wc -w'
    until: '1'
  - exec: pod/p
    container: idle
    run: 'kill $(pidof httpd)'
  - exec: pod/p
    container: idle
    run: 'cat /v/log'
    until: 'start\s+start'

pod-host-names:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          hostname: own
          hostAliases: [{ip: 192.0.2.7, hostnames: [one.example, two.example]}]
          containers: [*box]
  - exec: pod/p
    run: 'hostname; echo $HOSTNAME; grep -c "^$(hostname -i | cut -d'' '' -f1).*own" /etc/hosts; grep ^192.0.2.7 /etc/hosts | grep -o ''[a-z]*.example'''

pod-memory-volume:
  - apply:
      - <<: *pod
        spec:
          <<: *spec
          volumes: [{name: v, emptyDir: {medium: Memory, sizeLimit: 1Mi}}]
          containers: [*box]
  - exec: pod/p
    run: 'stat -f -c %T /v; df -k /v | awk ''NR > 1 { print $2 }'''
