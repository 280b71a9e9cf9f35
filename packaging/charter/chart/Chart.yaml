apiVersion: v2
name: charter
description: Charter, a control plane for permissions
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
