# "Bring your own image": like Palette's pack of this name, it only refers to an OS image that you build.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: edge-native-byoi-2.1.0
spec:
  name: edge-native-byoi
  displayName: Your own OS image
  description: An OS image in the hub's registry.
  version: 2.1.0
  layer: os
  values: |
    options:
      system:
        # The name under which `corbel image build --name system --version 1.0.0` pushes the image.
        uri: corbel/system:1.0.0
