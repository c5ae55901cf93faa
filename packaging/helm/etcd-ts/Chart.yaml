apiVersion: v2
name: etcd-ts
description: An etcd-ts cluster
version: 0.1.0
kubeVersion: ">=1.25.0-0"
