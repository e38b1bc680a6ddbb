# A three-node pool as one StatefulSet. Requires Kubernetes 1.31 or newer, because pod ordinals
# start at 1. See docs/setup/containers.md for how this file is tested.
#
# Each node needs its own XELIS daemon and wallet. All wallets must use the same seed and RPC
# password (see docs/setup/single-node.md). Pod N uses the services xelis-daemon-N:8080 and
# xelis-wallet-N:8081, which you must provide.
#
# Before you apply this file:
# - Set the image, `[pool]`, the host name pool.example, and the values marked "your cluster".
# - Add `[backup.remote]` (see docs/operations/backups.md), so that backups outlive the cluster.
# - Create the secrets, and keep a copy of accounts.key:
#
#   kubectl create secret generic raftpool-wallet --from-file=wallet-password
#   raftpool account create-key accounts.key && kubectl create secret generic raftpool-accounts --from-file=accounts.key
#   kubectl create secret tls raftpool-tls --cert=pool.crt --key=pool.key
#
# A node's ID and certificate are on its volume. A pod with an empty volume waits for them in its
# init container. The commands below use these definitions:
#
#   in_node() { pod=$1; shift; kubectl exec "raftpool-$pod" -c raftpool -- raftpool "$@"; }
#   in_empty() { pod=$1; shift; kubectl exec "raftpool-$pod" -c identity -- raftpool "$@"; }
#   file=/etc/raftpool/raftpool.toml; certificates=/var/lib/raftpool/certificates
#
# After `kubectl apply --filename ops/kubernetes/raftpool.yaml`, bootstrap the cluster once. Repeat a
# command that fails because its container is still starting.
#
#   in_empty 1 cluster ca init $certificates
#   in_empty 1 cluster issue 1 --ca $certificates --out $certificates
#   in_node 1 pool create $file --yes
#   in_node 1 cluster init $file
#   in_empty 2 cluster join $file --keep-config --no-start "$(in_node 1 cluster invite $file)"
#   in_empty 3 cluster join $file --keep-config --no-start "$(in_node 1 cluster invite $file)"
#
# If pod 3 has lost its volume, it replaces its former node under a new ID.
# `in_node 1 cluster status $file` shows the former ID for `--replace`.
#
#   in_empty 3 cluster join $file --keep-config --no-start "$(in_node 1 cluster invite $file --replace 3)"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: raftpool
  labels: { app.kubernetes.io/name: raftpool }
data:
  raftpool.toml: |
    # Per-node settings come from environment variables in the StatefulSet.
    [pool]
    network = "mainnet"
    # The address of your pool's wallet.
    address = ""
    [node]
    data_directory = "/var/lib/raftpool/data"
    [cluster]
    certificates = "/var/lib/raftpool/certificates"
    peers = ["raftpool-1.raftpool-nodes:5078", "raftpool-2.raftpool-nodes:5078", "raftpool-3.raftpool-nodes:5078"]
    [wallet]
    username = "pool"
    password_file = "/run/secrets/wallet/wallet-password"
    [api]
    listen = "0.0.0.0:8000"
    # The network of your cluster's ingress controller pods, whose X-Forwarded-Proto and
    # X-Forwarded-For headers are trusted. Without this, logins are rejected as unencrypted and no
    # visitor has a rate limit.
    proxied_from = ["10.0.0.0/8"]
    [public]
    # The name and port of the Service raftpool-miners, which the site offers to miners.
    # pool_endpoint = "mine.pool.example:5077"
    [accounts]
    key_file = "/run/secrets/accounts/accounts.key"
    url = "https://pool.example"
    [backup]
    directory = "/var/backups/raftpool/backups"
    [log]
    format = "json"
---
# Peer discovery. These names resolve even before the nodes are ready.
apiVersion: v1
kind: Service
metadata:
  name: raftpool-nodes
  labels: { app.kubernetes.io/name: raftpool }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: raftpool }
  ports:
    - { name: peers, port: 5078, targetPort: peers }
    - { name: health, port: 8001, targetPort: health }
---
# Miner traffic, routed only to ready nodes. "Local" preserves client IP addresses, which limits and
# bans depend on.
apiVersion: v1
kind: Service
metadata:
  name: raftpool-miners
  labels: { app.kubernetes.io/name: raftpool }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: { app.kubernetes.io/name: raftpool }
  ports:
    - { name: stratum, port: 5077, targetPort: stratum }
---
# The site and the API, behind the ingress. Readiness means that a pod accepts miners, and the site
# must also say when none does. Let your ingress controller retry failed connections on another pod.
apiVersion: v1
kind: Service
metadata:
  name: raftpool-api
  labels: { app.kubernetes.io/name: raftpool }
spec:
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: raftpool }
  ports:
    - { name: api, port: 8000, targetPort: api }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: raftpool
  labels: { app.kubernetes.io/name: raftpool }
spec:
  tls:
    - { hosts: [pool.example], secretName: raftpool-tls }
  rules:
    - host: pool.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: raftpool-api
                port: { name: api }
---
# Only the ingress controller may reach the API. Any other pod in `proxied_from` could forge a
# visitor's IP address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: raftpool
  labels: { app.kubernetes.io/name: raftpool }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: raftpool }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: stratum }, { port: health }]
    - ports: [{ port: peers }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: raftpool }
    - ports: [{ port: api }]
      from:
        # The namespace of your cluster's ingress controller.
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: ingress }
---
# Evict at most one node at a time: a single remaining node has no quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raftpool
  labels: { app.kubernetes.io/name: raftpool }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: raftpool }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftpool
  labels: { app.kubernetes.io/name: raftpool }
spec:
  serviceName: raftpool-nodes
  replicas: 3
  ordinals: { start: 1 }
  # Start all pods in parallel, because no node becomes ready without a quorum. Updates still
  # replace one pod at a time and wait for it to become ready.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: raftpool }
  template:
    metadata:
      labels: { app.kubernetes.io/name: raftpool }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8001"
    spec:
      automountServiceAccountToken: false
      # Must be longer than a drain.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: raftpool }
      containers:
        - name: raftpool
          image: &image raftpool:0.12.0
          args: [run, /etc/raftpool/raftpool.toml]
          env: &environment
            - name: POD_INDEX
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: RAFTPOOL__CLUSTER__ADDRESS
              value: $(POD_NAME).raftpool-nodes:5078
            - name: RAFTPOOL__DAEMON__URLS
              value: '["http://xelis-daemon-$(POD_INDEX):8080"]'
            - name: RAFTPOOL__WALLET__URL
              value: http://xelis-wallet-$(POD_INDEX):8081
            # Probes come from outside the pod.
            - name: RAFTPOOL__HEALTH__LISTEN
              value: 0.0.0.0:8001
          ports:
            - { name: stratum, containerPort: 5077 }
            - { name: peers, containerPort: 5078 }
            - { name: api, containerPort: 8000 }
            - { name: health, containerPort: 8001 }
          startupProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: "/readyz?for=stratum", port: health }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                command: [raftpool, node, drain, /etc/raftpool/raftpool.toml]
          # With Monero, the hasher runs in this container and chooses its mode within the limit.
          # Set the memory request and the limit to 8Gi for fast mode (see docs/operations/sizing.md).
          resources: &resources
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 4Gi }
          securityContext: &restrictions
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: &mounts
            - { name: data, mountPath: /var/lib/raftpool }
            - { name: configuration, mountPath: /etc/raftpool/raftpool.toml, subPath: raftpool.toml, readOnly: true }
            - { name: backups, mountPath: /var/backups/raftpool }
            - { name: wallet, mountPath: /run/secrets/wallet, readOnly: true }
            - { name: accounts, mountPath: /run/secrets/accounts, readOnly: true }
      initContainers:
        # The last `sleep` lets the command that wrote the certificate finish.
        - name: identity
          image: *image
          command:
            - sh
            - -c
            - |
              trap 'exit 1' TERM
              certificate=/var/lib/raftpool/certificates/node.pem
              [ -e $certificate ] && exit
              echo "this volume is empty: waiting for raftpool cluster join"
              until [ -e $certificate ]; do sleep 1; done
              sleep 2
          env: *environment
          resources: *resources
          securityContext: *restrictions
          volumeMounts: *mounts
      volumes:
        - name: configuration
          configMap: { name: raftpool }
        - name: wallet
          secret: { secretName: raftpool-wallet, defaultMode: 0440 }
        - name: accounts
          secret: { secretName: raftpool-accounts, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 50Gi }
    - metadata: { name: backups }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 100Gi }
