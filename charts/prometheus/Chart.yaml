apiVersion: v2
name: prometheus
description: Metrics for all nodes and tasks, with a dashboard
type: application
version: 1.0.0
appVersion: "2.55"
keywords: [prometheus, monitoring, metrics]
