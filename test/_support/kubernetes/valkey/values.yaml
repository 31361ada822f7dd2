# The test sets all of them.
image: {}
metrics: { exporter: { image: {} } }
replica: { replicas: 1 }
podAnnotations: {}
valkeyConfig: ''
