# Services, DNS names and the variables for Services. docs/internals/testing.md describes the format.
# No step connects to a cluster IP: test/e2e/namespaces.ts does that.

# Answers with its host name on port 8080, and with "admin" on 9090. It is ready unless /tmp/unready exists.
x-container: &container
  name: main
  image: box:1
  command:
    - sh
    - -c
    - >-
      mkdir /tmp/a /tmp/b; echo ${TEXT:-$(hostname)} > /tmp/a/index.html; echo admin > /tmp/b/index.html;
      httpd -p 8080 -h /tmp/a; httpd -p 9090 -h /tmp/b; trap "exit 0" TERM; sleep 9999 & wait
  ports: [{name: http, containerPort: 8080}, {name: admin, containerPort: 9090}]
x-probed: &probed
  <<: *container
  readinessProbe: {exec: {command: [test, '!', -e, /tmp/unready]}, periodSeconds: 2, timeoutSeconds: 20, failureThreshold: 1}
x-spec: &spec {terminationGracePeriodSeconds: 1, containers: [*container]}

x-web: &web
  {apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, spec: *spec}
x-client: &client
  {apiVersion: v1, kind: Pod, metadata: {name: client}, spec: *spec}
x-service: &service
  apiVersion: v1
  kind: Service
  metadata: {name: web}
  spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}]}
x-set: &set
  apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db}
  spec:
    serviceName: db
    replicas: 2
    podManagementPolicy: Parallel
    selector: {matchLabels: {app: db}}
    template: {metadata: {labels: {app: db}}, spec: {<<: *spec, containers: [*probed]}}
x-headless: &headless
  apiVersion: v1
  kind: Service
  metadata: {name: db}
  spec:
    clusterIP: None
    publishNotReadyAddresses: __EARLY__
    selector: {app: db}
    ports: [{name: http, port: 80, targetPort: 8080}]

x-front: &front
  <<: *service
  metadata: {name: front}
x-direct: &direct
  <<: *service
  metadata: {name: direct}
  spec: {clusterIP: None, selector: {app: web}}

service-names:
  - {apply: [*front, *web]}
  - exec: pod/web
    run: |
      for name in front FRONT front.__NAMESPACE__ front.__NAMESPACE__.svc front.__NAMESPACE__.svc.cluster.local.; do
        ping -c1 -W1 $name 2>&1 | head -1 | cut -d' ' -f3 | sed "s/$FRONT_SERVICE_HOST/ADDRESS/"
      done
      nslookup -type=a other.__NAMESPACE__.svc.cluster.local. | grep -o NXDOMAIN
      grep ^search /etc/resolv.conf | cut -d' ' -f2-4

service-srv-records:
  - apply:
      - *front
      - <<: *service
        metadata: {name: admin}
        spec: {selector: {app: web}, ports: [{name: a, port: 80, targetPort: admin}, {name: b, port: 53, protocol: UDP}]}
      - *web
  - exec: pod/web
    run: |
      for name in _http._tcp.front _a._tcp.admin _b._udp.admin _a._tcp.front _http._udp.front; do
        nslookup -type=srv $name.__NAMESPACE__.svc.cluster.local. | grep -oE 'NXDOMAIN|[0-9]+ [a-z].*local$'
      done
      test $ADMIN_SERVICE_HOST != $FRONT_SERVICE_HOST

headless-for-one-pod:
  - apply:
      - {<<: *direct, spec: {clusterIP: None, selector: {app: db, statefulset.kubernetes.io/pod-name: db-0}}}
      - {<<: *direct, metadata: {name: second}, spec: {clusterIP: None, selector: {apps.kubernetes.io/pod-index: '1'}}}
      - *set
  - {exec: statefulset/db/1, run: 'for to in direct second; do for _ in 1 2 3 4; do timeout 20 wget -qO- $to:8080; done | uniq; done', until: '^db-0\ndb-1'}
  - {exec: statefulset/db/0, run: touch /tmp/unready}
  - {exec: statefulset/db/1, run: 'nslookup -type=a direct.__NAMESPACE__.svc.cluster.local. | grep -o NXDOMAIN', until: NXDOMAIN}

service-moves-to-other-pod:
  - apply: &pinned
      - <<: *front
        spec: {selector: {statefulset.kubernetes.io/pod-name: __POD__}, ports: [{port: 80, targetPort: http}]}
      - {<<: *direct, spec: {clusterIP: None, selector: {statefulset.kubernetes.io/pod-name: __POD__}}}
      - *set
    with: {POD: db-0}
  - {apply: *pinned, with: {POD: db-1}}
  - {exec: statefulset/db/0, run: 'timeout 20 wget -qO- direct:8080', until: '^db-1'}
  - {exec: statefulset/db/0, run: 'nslookup -type=a front.__NAMESPACE__.svc.cluster.local. | grep -c "^Address: $FRONT_SERVICE_HOST$"'}

headless-of-two-workloads:
  - apply: [*direct, *web, {<<: *web, metadata: {name: canary, labels: {app: web}}}]
  - {exec: pod/web, run: 'nslookup -type=a direct.__NAMESPACE__.svc.cluster.local. | grep -c ^Name', until: '^2'}

service-without-pods:
  - {apply: [*service, *client]}
  - exec: pod/client
    run: 'nslookup -type=a web.__NAMESPACE__.svc.cluster.local. | grep -oE "^Name|NXDOMAIN"'
    differs: {answer: NXDOMAIN, message: 'selects no workload of this stack, so the name web does not resolve'}

service-external-name:
  - apply:
      - *direct
      - {<<: *service, metadata: {name: alias}, spec: {type: ExternalName, externalName: direct.__NAMESPACE__.svc.cluster.local}}
      - *web
  - {exec: pod/web, run: 'timeout 20 wget -qO- alias:8080', until: '^web'}
  - {exec: pod/web, run: 'nslookup -type=cname alias.__NAMESPACE__.svc.cluster.local. | grep -o "canonical name.*"; env | grep -c ^ALIAS_'}

headless-records:
  - {apply: [*headless, *set], with: {EARLY: false}}
  - {exec: statefulset/db/0, run: &count 'nslookup -type=a db.__NAMESPACE__.svc.cluster.local. | grep -c ^Name', until: '^2'}
  - {exec: statefulset/db/0, run: 'hostname -f; timeout 20 wget -qO- db-1.db:8080', until: '\ndb-1'}
  - {exec: statefulset/db/0, run: 'nslookup -type=srv _http._tcp.db.__NAMESPACE__.svc.cluster.local. | grep -oE "[0-9]+ db-.*"', sorted: true}
  - {exec: statefulset/db/1, run: touch /tmp/unready}
  - {exec: statefulset/db/0, run: *count, until: '^1'}
  - {exec: statefulset/db/0, run: 'nslookup -type=a db-1.db.__NAMESPACE__.svc.cluster.local. | grep -o NXDOMAIN', until: NXDOMAIN}

headless-unready-pods:
  - {apply: [*headless, *set], with: {EARLY: true}}
  - {exec: statefulset/db/1, run: touch /tmp/unready}
  - {pods: statefulset/db, until: {ready: 1, unready: 1}}
  - {exec: statefulset/db/0, run: *count, until: '^2'}
  - {exec: statefulset/db/0, run: 'timeout 20 wget -qO- db-1.db:8080', until: '^db-1'}

pod-names-under-cluster-ip:
  - apply: [{<<: *service, metadata: {name: db}, spec: {selector: {app: db}, ports: [{port: 8080}]}}, *set]
  - {exec: statefulset/db/0, run: 'timeout 20 wget -qO- db-1.db:8080', until: '^db-1'}

pod-hostname-and-subdomain:
  - apply:
      - {<<: *service, metadata: {name: sub}, spec: {clusterIP: None, selector: {app: web}}}
      - {<<: *web, spec: {<<: *spec, hostname: one, subdomain: sub}}
      - {<<: *client, spec: {<<: *spec, hostname: two, subdomain: sub, setHostnameAsFQDN: true}}
  - {exec: pod/client, run: 'hostname; timeout 20 wget -qO- one.sub:8080', until: '\none'}
  - {exec: pod/client, run: 'nslookup -type=a two.sub.__NAMESPACE__.svc.cluster.local. | grep -o NXDOMAIN'}
  - {exec: pod/web, run: 'hostname -f; nslookup $(hostname -i) | grep -o "name = .*"', until: 'name ='}

pod-records:
  - {apply: [*front, *web]}
  - exec: pod/web
    run: |
      own=$(hostname -i | tr . -)
      for end in __NAMESPACE__.pod __NAMESPACE__.pod.cluster.local front.__NAMESPACE__.svc.cluster.local; do
        timeout 20 wget -qO- $own.$end:8080
      done
      nslookup $(hostname -i) | grep -o 'name = .*' | sed "s/$own/OWN/"
      nslookup $FRONT_SERVICE_HOST | grep -o 'name = .*'
    until: 'web\nweb\nweb\nname.*\nname'

indexed-job-names:
  - detach: true
    apply:
      - {<<: *service, metadata: {name: workers}, spec: {clusterIP: None, selector: {job-name: work}}}
      - <<: *service
        metadata: {name: leader}
        spec: {clusterIP: None, selector: {job-name: work, batch.kubernetes.io/job-completion-index: '0'}, ports: [{port: 8080}]}
      - apiVersion: batch/v1
        kind: Job
        metadata: {name: work}
        spec:
          completionMode: Indexed
          completions: 2
          parallelism: 2
          template: {spec: {<<: *spec, restartPolicy: Never, hostname: ignored, subdomain: workers}}
  - {pods: job/work, until: {ready: 2}}
  - exec: job/work/1
    run: 'hostname -f; for to in work-0.workers work-1.workers leader leader leader; do timeout 20 wget -qO- $to:8080; done'
    until: '^work.*(\nwork.*){5}'

service-variables:
  - apply:
      - <<: *service
        metadata: {name: my-web}
        spec: {selector: {app: web}, ports: [{name: web-ui, port: 80, targetPort: 8080}, {name: stats, port: 125, protocol: UDP}]}
      - {<<: *service, metadata: {name: peers}, spec: {clusterIP: None, selector: {app: web}, ports: [{port: 1}]}}
      - *web
  - {apply: [*client]}
  - {exec: pod/client, run: 'env | grep -E "^(MY_WEB|PEERS)_" | sed "s/$MY_WEB_SERVICE_HOST/ADDRESS/"', sorted: true}

service-variables-in-references:
  - {apply: [*service, *web]}
  - apply:
      - <<: *client
        spec:
          <<: *spec
          containers:
            - <<: *container
              env:
                - {name: URL, value: 'http://$(WEB_SERVICE_HOST):$(WEB_SERVICE_PORT_HTTP)'}
                - {name: KEPT, value: '$(NONE_SERVICE_HOST) $$(WEB_SERVICE_PORT)'}
                - {name: WEB_PORT, value: own}
      - {<<: *client, metadata: {name: plain}, spec: {<<: *spec, enableServiceLinks: false}}
  - {exec: pod/client, run: 'echo $KEPT $WEB_PORT $URL | sed "s/$WEB_SERVICE_HOST/ADDRESS/"'}
  - {exec: pod/plain, run: 'env | grep -c ^WEB_'}

other-namespace:
  - {apply: [*direct, *front, *web], namespace: b}
  - apply:
      - <<: *client
        spec: {<<: *spec, containers: [{<<: *container, env: [{name: DB_HOST, value: direct.__NAMESPACE__-b}]}]}
      - {<<: *service, metadata: {name: alias}, spec: {type: ExternalName, externalName: direct.__NAMESPACE__-b.svc.cluster.local}}
  - {exec: pod/client, run: 'for to in $DB_HOST $DB_HOST.svc.cluster.local alias; do timeout 20 wget -qO- $to:8080; done', until: 'web\nweb\nweb'}
  - {exec: pod/client, run: 'timeout 20 wget -qO- direct.__NAMESPACE__.svc.cluster.local. 2>&1; env | grep -c ^FRONT_'}

host-aliases-and-dns-config:
  - apply:
      - <<: *web
        spec:
          <<: *spec
          hostAliases: [{ip: 127.0.0.1, hostnames: [foo.local, bar.local]}]
          dnsConfig: {searches: [extra.test], options: [{name: ndots, value: '2'}, {name: edns0}]}
  - {exec: pod/web, run: 'timeout 20 wget -qO- bar.local:8080; grep -oE "extra.test|ndots:[0-9]+|edns0" /etc/resolv.conf', sorted: true}
