# The scenario air-gap pushes this chart in two versions.
apiVersion: v2
name: till
description: An application with a hook and a generated password.
version: 1.0.0
appVersion: 1.0.0
