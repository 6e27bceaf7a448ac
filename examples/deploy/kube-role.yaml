# The rights that `tutti kube run` needs. They include reading every Secret of the namespace, so give load tests their
# own. An administrator grants them with:
#   kubectl apply --namespace load -f kube-role.yaml
#   kubectl create rolebinding tutti --namespace load --role tutti --user NAME
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tutti
rules:
  - { apiGroups: [batch], resources: [jobs], verbs: [create, get, list, patch, delete] }
  - { apiGroups: [''], resources: [configmaps, services, pods/portforward], verbs: [create] }
  - { apiGroups: [''], resources: [secrets], verbs: [create, get] }
  - { apiGroups: [''], resources: [pods], verbs: [get, list] }
  - { apiGroups: [''], resources: [pods/log], verbs: [get] }
  - { apiGroups: [''], resources: [events], verbs: [list] }
  # Optional: keeps a drain from evicting two voters at once.
  - { apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [create] }
