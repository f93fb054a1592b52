# OpenShift's rules as admission policies, and those of a strict platform team. They apply to the namespace kumki-test-openshift.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: securitycontextconstraints.security.openshift.io}
spec:
  group: security.openshift.io
  scope: Cluster
  names: {kind: SecurityContextConstraints, plural: securitycontextconstraints}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: assign-user}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {matchLabels: {kumki.io/test: kumki-test-openshift}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >
          [JSONPatch{op: "add", path: "/spec/securityContext/runAsUser", value: object.spec.securityContext.?runAsUser.orValue(1000650000)},
           JSONPatch{op: "add", path: "/spec/securityContext/fsGroup", value: object.spec.securityContext.?fsGroup.orValue(1000650000)}]
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: assign-user}
spec: {policyName: assign-user}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: pods}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kumki.io/test: kumki-test-openshift}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations:
    - expression: object.spec.securityContext.runAsUser == 1000650000 && object.spec.securityContext.fsGroup == 1000650000
    - expression: has(object.metadata.labels.team) && has(object.metadata.annotations.mesh)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: pods}
spec: {policyName: pods, validationActions: [Deny]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: slices}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kumki.io/test: kumki-test-openshift}}
    resourceRules: [{apiGroups: [discovery.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [endpointslices]}]
  validations:
    - message: a pod's address needs the right to create endpointslices/restricted
      expression: >
        authorizer.group("discovery.k8s.io").resource("endpointslices").subresource("restricted")
        .namespace(request.namespace).name(request.name).check("create").allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: slices}
spec: {policyName: slices, validationActions: [Deny]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: limits}
spec:
  hard: {limits.cpu: "100", limits.memory: 100Gi}
---
# What docs/start/kubernetes.md asks for, besides the role "admin".
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: installer}
rules:
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [create, patch, delete]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices/restricted], verbs: [create]}
