# Generated from the Helm chart beside this file, by `scripts/kubernetes manifest`. The cluster needs a default storage
# class. Build an image (for x64 machines, with --platform linux/amd64), push it, and put its name below. Then:
#   kubectl create secret generic tutti --from-literal=cluster-secret=$(openssl rand -hex 16) --from-literal=api-token=$(openssl rand -hex 16)
#   kubectl apply -f kubernetes.yaml
# "Kubernetes with Helm" in docs/reference/operation.md says how to use, scale, repair and delete it.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tutti
spec:
  # The voters must keep their majority.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: tutti }
---
apiVersion: v1
kind: Service
metadata:
  name: tutti
  labels: { app.kubernetes.io/name: tutti }
spec:
  # This headless service only gives each pod a DNS name. It does so before the pod is ready, since the nodes must find
  # each other first.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: tutti }
  ports:
    - { name: raft, port: 7000 }
    - { name: api, port: 8080 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tutti
  labels: { app.kubernetes.io/name: tutti }
  annotations: { tutti/voters: '3' }
spec:
  serviceName: tutti
  # Pods beyond the voters in CLUSTER_NODES join as learners, and leave when they are stopped.
  replicas: 3
  # Start all pods at once, since a single node never becomes ready.
  podManagementPolicy: Parallel
  # A node is ready once it knows the leader. An update also waits until the other nodes have found its new address.
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: tutti }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: tutti
    spec:
      # Otherwise, variables that Kubernetes creates for services could look like settings of tutti.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # Gives the node time to hand over its leadership, its load and its results.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        # Nodes on the same machine fail together and compete for its cores, which distorts measurements.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: tutti }
      containers:
        - name: node
          image: registry.example/tutti:0.10.0
          env:
            - name: CLUSTER_NODE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: CLUSTER_NODES
              value: tutti-0=tutti-0.tutti:7000,tutti-1=tutti-1.tutti:7000,tutti-2=tutti-2.tutti:7000
            - { name: CLUSTER_ELASTIC, value: 'true' }
            - { name: CLUSTER_SELF_ADDR, value: '$(CLUSTER_NODE_ID).tutti:7000' }
            - { name: CLUSTER_BIND_ADDR, value: '0.0.0.0:7000' }
            - { name: CLUSTER_HEALTH_ADDR, value: '0.0.0.0:8080' }
            - { name: CLUSTER_SECRET_FILE, value: /etc/tutti/cluster-secret }
            - { name: API_AUTH_TOKEN_FILE, value: /etc/tutti/api-token }
            # The names by which pods of any namespace reach the API.
            - name: API_HOST_NAMES
              value: "tutti,$(CLUSTER_NODE_ID).tutti,tutti.$(POD_NAMESPACE),$(CLUSTER_NODE_ID).tutti.$(POD_NAMESPACE),tutti.$(POD_NAMESPACE).svc,$(CLUSTER_NODE_ID).tutti.$(POD_NAMESPACE).svc,tutti.$(POD_NAMESPACE).svc.cluster.local,$(CLUSTER_NODE_ID).tutti.$(POD_NAMESPACE).svc.cluster.local"
            - { name: CLUSTER_CONFIG_SOURCE, value: "api" }
            - { name: CLUSTER_RESUME_WITHIN_SECS, value: "300" }
          ports:
            - { name: raft, containerPort: 7000 }
            - { name: api, containerPort: 8080 }
          # A node without a majority is not ready, but it must keep running to wait for the others.
          readinessProbe:
            httpGet: { path: /ready, port: api, scheme: HTTP }
            periodSeconds: 2
            timeoutSeconds: 3
          livenessProbe:
            httpGet: { path: /health, port: api, scheme: HTTP }
            initialDelaySeconds: 10
            timeoutSeconds: 3
            failureThreshold: 5
          resources:
            limits:
              cpu: 3
              memory: 2Gi
            requests:
              cpu: 1
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /etc/tutti, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: secrets
          secret: { secretName: tutti, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 2Gi } }
