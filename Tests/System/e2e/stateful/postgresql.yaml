apiVersion: v1
kind: Service
metadata: {name: postgresql, namespace: default}
spec:
  type: NodePort
  selector: {app: postgresql}
  ports: [{port: 5432, nodePort: 30432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgresql, namespace: default}
spec:
  selector:
    matchLabels: {app: postgresql}
  template:
    metadata:
      labels: {app: postgresql}
      annotations:
        pre.hook.backup.velero.io/command: '["setpriv", "--reuid=65534", "sh", "-c", "kill -STOP -1"]'
        post.hook.backup.velero.io/command: '["setpriv", "--reuid=65534", "sh", "-c", "kill -CONT -1"]'
    spec:
      # The first process of a namespace cannot be stopped.
      shareProcessNamespace: true
      containers:
        - name: postgresql
          image: corbel.dev/lab/postgresql:15
          command: [sh, -ec]
          args:
            - |
              as_user='setpriv --reuid=65534 --regid=65534 --clear-groups'
              if [ ! -d /volume/data ]; then
                # Creating the small files on CephFS one by one would take minutes.
                install -d -o 65534 /scratch
                $as_user initdb --username=postgres --auth=trust --no-locale --no-sync --wal-segsize=1 /scratch/data
                echo 'host all all all trust' >> /scratch/data/pg_hba.conf
                rm -rf /volume/new
                cp -a /scratch/data /volume/new
                sync -f /volume/new
                mv /volume/new /volume/data
              fi
              exec $as_user postgres -D /volume/data -h '*' -k '' -c shared_buffers=16MB -c jit=off \
                -c recovery_init_sync_method=syncfs
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /volume}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
