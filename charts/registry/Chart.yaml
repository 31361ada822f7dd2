apiVersion: v2
name: registry
description: A registry for images and charts, with TLS and authentication
type: application
version: 1.0.0
appVersion: "2.8"
keywords: [registry, oci, images]
