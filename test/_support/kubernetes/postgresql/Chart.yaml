apiVersion: v2
name: postgresql
description: PostgreSQL with the habits of public charts
version: 1.0.0
appVersion: "17"
