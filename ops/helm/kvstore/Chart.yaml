apiVersion: v2
name: kvstore
description: A Redis-compatible distributed store
type: application
version: 0.9.0
appVersion: 0.9.0
