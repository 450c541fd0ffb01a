/// Good and bad objects, as YAML.
enum ObjectSamples {
    /// Valid objects without names.
    static let bases = """
        config: {apiVersion: v1, kind: ConfigMap, data: {a: b}}
        secret: {apiVersion: v1, kind: Secret, data: {a: YQ==}}
        service: {apiVersion: v1, kind: Service, spec: {ports: [{port: 80}]}}
        claim:
          apiVersion: v1
          kind: PersistentVolumeClaim
          spec: &claim {accessModes: [ReadWriteOnce], storageClassName: a, resources: {requests: {storage: 1Gi}}}
        deployment:
          apiVersion: apps/v1
          kind: Deployment
          spec:
            selector: {matchLabels: {app: a}}
            template: &pods {metadata: {labels: {app: a, tier: b}}, spec: {containers: [{name: a, image: a}]}}
        set:
          apiVersion: apps/v1
          kind: StatefulSet
          spec:
            selector: {matchLabels: {app: a}}
            template: *pods
            volumeClaimTemplates: [{metadata: {name: data}, spec: *claim}]
        budget: {apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {minAvailable: 1}}
        binding:
          {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, roleRef: {kind: ClusterRole, name: view}}
        class: {apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: example.com/a}
        widget: {apiVersion: checks.example.com/v1, kind: Widget, spec: {size: 1}}
        """

    /// The definition of `widget`.
    static let definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.checks.example.com}
        spec:
          group: checks.example.com
          scope: Namespaced
          names: {kind: Widget, plural: widgets}
          versions:
            - {name: v1beta1, served: false, storage: false, schema: {openAPIV3Schema: {type: object}}}
            - name: v1
              served: true
              storage: true
              schema:
                openAPIV3Schema:
                  type: object
                  properties:
                    spec:
                      type: object
                      required: [size, colour]
                      properties:
                        size: {type: integer, minimum: 1}
                        colour: {type: string, enum: [red, blue], default: red}
                        port: {x-kubernetes-int-or-string: true}
                        free: {type: object, x-kubernetes-preserve-unknown-fields: true}
                        limits: {type: object, additionalProperties: {type: number}}
        """

    /// Each case applies the merge patch `new` to a base, and replaces the pod's container with `container`. With
    /// `old`, the base exists with that patch. `refused` is a part of the message.
    static let cases = """
        - {base: config, new: {data: {a: 1}}, refused: data.a}
        - {base: config, new: {data: {a: true}}, refused: data.a}
        - {base: config, new: {date: {}}, refused: did you mean data}
        - {base: config, new: {kind: ConfigMapp}, refused: does not serve}
        - {base: budget, new: {apiVersion: policy/v1beta1}, refused: use policy/v1}
        - {base: deployment, new: {apiVersion: extensions/v1beta1}, refused: use apps/v1}
        - {base: budget, new: {spec: {minAvailable: 50%}}}
        - {base: service, new: {spec: {ports: [{port: "80"}]}}, refused: "spec.ports[0].port"}
        - {base: service, new: {metadata: {name: a.b}}, refused: metadata.name}
        - {base: service, new: {spec: {ports: [{name: a}]}}, refused: "spec.ports[0].port"}
        - {base: service, new: {spec: {ports: [{name: a, port: 53}, {name: b, port: 53, protocol: UDP}]}}}
        - {base: service, new: {spec: {ports: [{name: a, port: 53}, {name: b, port: 53}]}}, refused: Duplicate}
        - {base: deployment, new: {spec: {replicas: "2"}}, refused: spec.replicas}
        - {base: deployment, new: {spec: {selector: null}}, refused: spec.selector}
        - {base: deployment, new: {spec: {selector: {matchLabels: {app: b}}}}, refused: does not match}
        - {base: deployment, container: {name: a, image: a, env: null, resources: {limits: {cpu: 0.5, memory: 1000}}}}
        - {base: deployment, container: {name: a, image: a, livenessProbe: {httpGet: {port: web}}}}
        - {base: deployment, container: {name: a, image: a, env: [{name: A, value: 1}]}, refused: "env[0].value"}
        - {base: deployment, container: {name: a, image: a, env: [{name: A}, {name: A}]}, refused: Duplicate}
        - {base: deployment, container: {image: a}, refused: "containers[0].name"}
        - {base: binding}
        - {base: class, new: {provisioner: null}, refused: provisioner}
        - {base: widget, new: {spec: {port: web, free: {a: [1]}, limits: {a: 1.5}}}}
        - {base: widget, new: {spec: {size: 0}}, refused: spec.size}
        - {base: widget, new: {spec: {size: null}}, refused: spec.size}
        - {base: widget, new: {spec: {colour: green}}, refused: spec.colour}
        - {base: widget, new: {spec: {color: red}}, refused: did you mean colour}
        - {base: widget, new: {apiVersion: checks.example.com/v1beta1}, refused: does not serve}
        - {base: deployment, old: {}, new: {spec: {replicas: 3}}}
        - {base: deployment, old: {}, new: {spec: {selector: {matchLabels: {tier: b}}}}, refused: spec.selector}
        - {base: set, old: {}, new: {spec: {podManagementPolicy: OrderedReady, replicas: 2}}}
        - {base: set, old: {}, new: {spec: {podManagementPolicy: Parallel}}, refused: podManagementPolicy}
        - {base: set, old: {}, new: {spec: {serviceName: b}}, refused: serviceName}
        - {base: set, old: {}, new: {spec: {volumeClaimTemplates: []}}, refused: volumeClaimTemplates}
        - {base: binding, old: {}, new: {roleRef: {apiGroup: rbac.authorization.k8s.io}}}
        - {base: binding, old: {}, new: {roleRef: {name: edit}}, refused: roleRef}
        - {base: claim, old: {}, new: {spec: {volumeMode: Filesystem}}}
        - {base: claim, old: {}, new: {spec: {storageClassName: b}}, refused: storageClassName}
        - {base: class, old: {}, new: {reclaimPolicy: Delete, allowVolumeExpansion: true}}
        - {base: class, old: {}, new: {parameters: {a: b}}, refused: parameters}
        - {base: service, old: {spec: {clusterIP: None}}, new: {spec: {clusterIP: 10.96.0.77}}, refused: clusterIP}
        - {base: config, old: {}, new: {immutable: true, data: {a: c}}}
        - {base: config, old: {immutable: true}, new: {immutable: true, data: {a: c}}, refused: data}
        - {base: secret, old: {}, new: {type: Opaque}}
        - {base: secret, old: {}, new: {type: example.com/b}, refused: type}
        """
}
