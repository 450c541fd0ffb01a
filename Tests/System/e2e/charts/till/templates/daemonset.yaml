apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: till
spec:
  selector:
    matchLabels:
      app: till
  template:
    metadata:
      labels:
        app: till
    spec:
      {{- include "till.placement" . | nindent 6 }}
      containers:
        - {{- include "till.container" . | nindent 10 }}
