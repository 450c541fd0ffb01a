apiVersion: v1
kind: Secret
metadata:
  name: till
data:
  PASSWORD: {{ randAlphaNum 24 | b64enc }}
