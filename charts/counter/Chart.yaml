apiVersion: v2
name: counter
description: A web page hit counter with Flask and Redis
type: application
version: 1.0.0
appVersion: "1.0"
keywords: [flask, redis, example]
