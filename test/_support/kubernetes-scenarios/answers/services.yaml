# Written by scripts/record-kubernetes.ts.
service-names:
  kubernetes: v1.34.3
  digest: 20c2b13c4176
  answers:
    - accepted
    - |-
      (ADDRESS):
      (ADDRESS):
      (ADDRESS):
      (ADDRESS):
      (ADDRESS):
      NXDOMAIN
      service-names.svc.cluster.local svc.cluster.local cluster.local
service-srv-records:
  kubernetes: v1.34.3
  digest: a257efa19816
  answers:
    - accepted
    - |-
      80 front.service-srv-records.svc.cluster.local
      80 admin.service-srv-records.svc.cluster.local
      53 admin.service-srv-records.svc.cluster.local
      NXDOMAIN
      NXDOMAIN
headless-for-one-pod:
  kubernetes: v1.34.3
  digest: e342df324d61
  answers:
    - accepted
    - |-
      db-0
      db-1
    - ""
    - NXDOMAIN
service-moves-to-other-pod:
  kubernetes: v1.34.3
  digest: 61a7f6d19106
  answers:
    - accepted
    - accepted
    - db-1
    - "1"
headless-of-two-workloads:
  kubernetes: v1.34.3
  digest: d7710b68e809
  answers:
    - accepted
    - "2"
service-without-pods:
  kubernetes: v1.34.3
  digest: fbc09eee61d7
  answers:
    - accepted
    - Name
service-external-name:
  kubernetes: v1.34.3
  digest: 9ffb88cae02e
  answers:
    - accepted
    - web
    - |-
      canonical name = direct.service-external-name.svc.cluster.local
      0
      [exit 1]
headless-records:
  kubernetes: v1.34.3
  digest: 24b298bf8ccd
  answers:
    - accepted
    - "2"
    - |-
      db-0.db.headless-records.svc.cluster.local
      db-1
    - |-
      8080 db-0.db.headless-records.svc.cluster.local
      8080 db-1.db.headless-records.svc.cluster.local
    - ""
    - "1"
    - NXDOMAIN
headless-unready-pods:
  kubernetes: v1.34.3
  digest: 8c7f5e9f635f
  answers:
    - accepted
    - ""
    - ready: 1
      unready: 1
    - "2"
    - db-1
pod-names-under-cluster-ip:
  kubernetes: v1.34.3
  digest: edd427668165
  answers:
    - accepted
    - db-1
pod-hostname-and-subdomain:
  kubernetes: v1.34.3
  digest: e221ea4beb73
  answers:
    - accepted
    - |-
      two.sub.pod-hostname-and-subdomain.svc.cluster.local
      one
    - NXDOMAIN
    - |-
      one.sub.pod-hostname-and-subdomain.svc.cluster.local
      name = one.sub.pod-hostname-and-subdomain.svc.cluster.local
pod-records:
  kubernetes: v1.34.3
  digest: dc4179aa4247
  answers:
    - accepted
    - |-
      web
      web
      web
      name = OWN.front.pod-records.svc.cluster.local
      name = front.pod-records.svc.cluster.local
indexed-job-names:
  kubernetes: v1.34.3
  digest: b26a24a0837b
  answers:
    - accepted
    - ready: 2
    - |-
      work-1.workers.indexed-job-names.svc.cluster.local
      work-0
      work-1
      work-0
      work-0
      work-0
service-variables:
  kubernetes: v1.34.3
  digest: 66e62ad11c92
  answers:
    - accepted
    - accepted
    - |-
      MY_WEB_PORT=tcp://ADDRESS:80
      MY_WEB_PORT_125_UDP=udp://ADDRESS:125
      MY_WEB_PORT_125_UDP_ADDR=ADDRESS
      MY_WEB_PORT_125_UDP_PORT=125
      MY_WEB_PORT_125_UDP_PROTO=udp
      MY_WEB_PORT_80_TCP=tcp://ADDRESS:80
      MY_WEB_PORT_80_TCP_ADDR=ADDRESS
      MY_WEB_PORT_80_TCP_PORT=80
      MY_WEB_PORT_80_TCP_PROTO=tcp
      MY_WEB_SERVICE_HOST=ADDRESS
      MY_WEB_SERVICE_PORT=80
      MY_WEB_SERVICE_PORT_STATS=125
      MY_WEB_SERVICE_PORT_WEB_UI=80
service-variables-in-references:
  kubernetes: v1.34.3
  digest: a70fa7738751
  answers:
    - accepted
    - accepted
    - $(NONE_SERVICE_HOST) $(WEB_SERVICE_PORT) own http://ADDRESS:80
    - |-
      0
      [exit 1]
other-namespace:
  kubernetes: v1.34.3
  digest: 96a3e5feff49
  answers:
    - accepted
    - accepted
    - |-
      web
      web
      web
    - |-
      wget: bad address 'direct.other-namespace.svc.cluster.local.'
      0
      [exit 1]
host-aliases-and-dns-config:
  kubernetes: v1.34.3
  digest: c4e5c2ca6d5d
  answers:
    - accepted
    - |-
      edns0
      extra.test
      ndots:2
      web
