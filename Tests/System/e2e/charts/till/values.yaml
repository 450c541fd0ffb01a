image: registry.shop.example/till
# Nodes on which no pod runs.
excludedNodes: []
