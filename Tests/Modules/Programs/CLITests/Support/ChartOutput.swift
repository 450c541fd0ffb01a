/// What `helm template --include-crds` prints for a chart. As in many charts, most objects name no namespace.
enum ChartOutput {
    static func text(version: String) -> String {
        definition + configuration + workloads(image: "registry.example/shop:\(version)") + hooks(version: version)
    }

    private static let definition = """
        ---
        # Source: shop/crds/menus.yaml
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata:
          annotations:
            controller-gen.kubebuilder.io/version: v0.18.0
          creationTimestamp: null
          name: menus.shop.example
        spec:
          group: shop.example
          names: {kind: Menu, listKind: MenuList, plural: menus, singular: menu}
          scope: Namespaced
          versions:
          - name: v1
            served: true
            storage: true
            schema:
              openAPIV3Schema:
                description: What the shop offers.
                type: object
                properties:
                  spec: {type: object, x-kubernetes-preserve-unknown-fields: true}

        """

    /// The password is a macro in the chart's values, which the chart encodes like every other value.
    private static let configuration = """
        ---
        # Source: shop/templates/ingress.yaml
        ---
        # Source: shop/templates/secrets.yaml
        apiVersion: v1
        kind: Secret
        metadata:
          name: shop-database
        data:
          password: e3sgLmNvcmJlbC52YXIucGFzc3dvcmQgfX0=
        ---
        # Source: shop/templates/secrets.yaml
        apiVersion: v1
        kind: Secret
        metadata:
          name: shop-tls
        data:
          tls.crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t
        ---
        # Source: shop/templates/configmap.yaml
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: shop
        data:
          domain: "{{ .corbel.var.domain }}"
          rules.yaml: |
            - alert: ShopDown
              annotations: {summary: "{{ $labels.pod }} is down"}
        ---
        # Source: shop/templates/rbac.yaml
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata:
          name: shop
          namespace: shop
        rules: []

        """

    private static func workloads(image: String) -> String {
        """
        ---
        # Source: shop/templates/deployment.yaml
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: shop
        spec:
          selector:
            matchLabels: {app.kubernetes.io/name: shop}
          template:
            metadata:
              labels: {app.kubernetes.io/name: shop}
            spec:
              initContainers:
                - {name: wait, image: "registry.example/busybox:1.37"}
              containers:
                - {name: shop, image: "\(image)"}
        ---
        # Source: shop/templates/services.yaml
        apiVersion: v1
        kind: List
        items:
        - {apiVersion: v1, kind: Service, metadata: {name: shop}, spec: {ports: [{port: 80}]}}
        - {apiVersion: v1, kind: Service, metadata: {name: shop-metrics}, spec: {ports: [{port: 9090}]}}
        ---
        # Source: shop/templates/menu.yaml
        apiVersion: shop.example/v1
        kind: Menu
        metadata:
          name: lunch
        spec:
          image: registry.example/kitchen:2.0

        """
    }

    private static func hooks(version: String) -> String {
        let hooks = [("test", "test"), ("migrate", "pre-install,pre-upgrade"), ("cleanup", "pre-delete")]
        return hooks.map { name, events in
            """
            ---
            # Source: shop/templates/\(name).yaml
            apiVersion: batch/v1
            kind: Job
            metadata:
              name: shop-\(name)
              annotations:
                "helm.sh/hook": \(events)
            spec:
              template:
                spec:
                  restartPolicy: Never
                  containers:
                    - {name: \(name), image: "registry.example/shop:\(version)"}

            """
        }.joined()
    }
}
