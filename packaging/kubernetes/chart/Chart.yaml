apiVersion: v2
name: charter-kubernetes
description: Roles in a cluster for a limited time, through Charter or without it
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
