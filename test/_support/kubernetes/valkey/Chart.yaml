apiVersion: v2
name: valkey
description: A primary with replicas and an exporter. It has the values and names that test/e2e/valkey.ts uses of the public chart.
version: 0.1.0
