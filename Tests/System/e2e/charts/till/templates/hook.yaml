apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations:
    helm.sh/hook: post-install,pre-upgrade
spec:
  template:
    spec:
      {{- include "till.placement" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - {{- include "till.container" . | nindent 10 }}
          command: [sh, -c, 'test -n "$PASSWORD"']
