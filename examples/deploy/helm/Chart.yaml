apiVersion: v2
name: tutti
description: A permanent cluster of tutti, the distributed load tester
version: 0.10.0
kubeVersion: '>=1.27.0-0'
