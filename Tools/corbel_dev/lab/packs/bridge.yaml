apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: bridge-1.0.0
spec:
  name: bridge
  displayName: Bridge network
  description: A Linux bridge on every host, with routes to those of the others. Without masquerading.
  version: 1.0.0
  layer: cni
  images:
    - corbel.dev/lab/bridge:1.0.0
  manifests:
    - name: bridge
      content: |
        apiVersion: v1
        kind: ServiceAccount
        metadata:
          name: bridge
          namespace: kube-system
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata:
          name: bridge
        rules:
          - apiGroups: [""]
            resources: [nodes]
            verbs: [list, watch]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata:
          name: bridge
        roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: ClusterRole
          name: bridge
        subjects:
          - kind: ServiceAccount
            name: bridge
            namespace: kube-system
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: bridge
          namespace: kube-system
        data:
          bridge.sh: |
            account=/var/run/secrets/kubernetes.io/serviceaccount
            network=/etc/cni/net.d/10-bridge.conflist

            # The Service's address works only once kube-proxy has written its rules, so a node is not Ready before.
            get_nodes() {
                echo "Authorization: Bearer $(cat $account/token)" |
                    curl --no-progress-meter --fail --no-buffer --header @- --cacert $account/ca.crt \
                        --connect-timeout 2 --keepalive-time 2 --max-time 310 \
                        "https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT/api/v1/nodes?$1"
            }

            # Prints the type and the name of each event, and for each pod CIDR a line with the address of its family.
            summarize() {
                jq --unbuffered --raw-output '.type as $type | .object | .metadata.name as $name |
                    (.spec.podCIDRs // [] | join(",")) as $all | .spec.podCIDRs[]? as $pods |
                    .status.addresses[]? | select(.type == "InternalIP").address |
                    select(contains(":") == ($pods | contains(":"))) | "\($type) \($name) \($pods) \(.) \($all)"'
            }

            # Prints all nodes, then the line LISTED, then changes for five minutes.
            events() {
                list=$(get_nodes "") || return
                echo "$list" | jq '{type: "ADDED", object: .items[]}' | summarize
                echo LISTED
                version=$(echo "$list" | jq --raw-output .metadata.resourceVersion)
                get_nodes "watch=true&timeoutSeconds=300&resourceVersion=$version" | summarize
            }

            configure() {
                jq --arg all "$1" '.plugins[0].ipam.ranges = ($all | split(",") | map([{subnet: .}]))' \
                    /bridge/network.json > $network.new &&
                    mv $network.new $network &&
                    # The readiness probe connects to this port.
                    httpd -p 127.0.0.1:9099 -h /bridge &&
                    echo "pods of this node get addresses in $1"
            }

            apply() {
                while read -r type name pods address all; do
                    case $type/$name in
                        LISTED/) listed=true ;;
                        */"$NODE") own=$all ;;
                        DELETED/*) ip route del "$pods" via "$address" ;;
                        *) ip route replace "$pods" via "$address" || continue ;;
                    esac
                    if [ "$listed" ] && [ "$own" ] && ! pidof httpd > /dev/null; then configure "$own"; fi
                done
            }

            # The shell runs a trap during `wait`, but not during a command in the foreground.
            trap 'exit 0' TERM
            while true; do
                events | apply
                sleep 1
            done &
            wait
          network.json: |
            {
              "cniVersion": "0.4.0",
              "name": "bridge",
              "plugins": [
                {
                  "type": "bridge",
                  "bridge": "cni0",
                  "isDefaultGateway": true,
                  "hairpinMode": true,
                  "ipam": {"type": "host-local", "dataDir": "/run/cni/networks"}
                },
                {"type": "portmap", "capabilities": {"portMappings": true}}
              ]
            }
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata:
          name: bridge
          namespace: kube-system
        spec:
          selector:
            matchLabels:
              app.kubernetes.io/name: bridge
          template:
            metadata:
              labels:
                app.kubernetes.io/name: bridge
            spec:
              serviceAccountName: bridge
              priorityClassName: system-node-critical
              hostNetwork: true
              terminationGracePeriodSeconds: 5
              tolerations:
                - operator: Exists
              containers:
                - name: bridge
                  image: corbel.dev/lab/bridge:1.0.0
                  command: [sh, /bridge/bridge.sh]
                  env:
                    - name: NODE
                      valueFrom:
                        fieldRef:
                          fieldPath: spec.nodeName
                  securityContext:
                    capabilities:
                      add: [NET_ADMIN]
                  readinessProbe:
                    tcpSocket:
                      host: 127.0.0.1
                      port: 9099
                    periodSeconds: 2
                  volumeMounts:
                    - name: bridge
                      mountPath: /bridge
                    - name: networks
                      mountPath: /etc/cni/net.d
              volumes:
                - name: bridge
                  configMap:
                    name: bridge
                - name: networks
                  hostPath:
                    path: /etc/cni/net.d
                    type: DirectoryOrCreate
