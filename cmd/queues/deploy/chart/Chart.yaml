apiVersion: v2
name: queues
description: A message queue server that speaks Amazon SQS and SNS
# A release sets both versions.
version: 0.0.0
appVersion: latest
# Earlier versions cannot sleep in a preStop hook, and the image has no shell.
kubeVersion: ">=1.30.0-0"
