# An escalated user may not make their access permanent. cluster-admin is exempt: it could delete these policies.
#
# This one runs once for each managed RoleBinding in the namespace of the request.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-escalated-in-namespace
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding}
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [roles, rolebindings]
  matchConditions:
    - {name: turned-on, expression: "!@ALLOW_RBAC_CHANGES@"}
    - name: escalated
      expression: >-
        params.?subjects.orValue([]).exists(it, it.kind == 'User' && it.name == request.userInfo.username)
    - name: no-direct-escalation
      expression: >-
        !(request.resource.resource.endsWith('bindings') &&
          (request.?namespace.orValue('') == 'kube-escalate-records' ||
            dyn(object).metadata.?labels['kube-escalate/managed'].orValue('') == 'true'))
  validations:
    - message: an escalated user may not write roles or bindings, which would outlast the escalation
      reason: Forbidden
      expression: authorizer.group('*').resource('*').check('*').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-escalated-in-namespace
spec:
  policyName: charter-kubernetes-escalated-in-namespace
  validationActions: [Deny]
  paramRef:
    selector:
      matchLabels: {kube-escalate/managed: "true"}
    parameterNotFoundAction: Allow
---
# This one runs once for each managed ClusterRoleBinding.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-escalated-in-cluster
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding}
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [roles, rolebindings, clusterroles, clusterrolebindings]
  matchConditions:
    - {name: turned-on, expression: "!@ALLOW_RBAC_CHANGES@"}
    - name: escalated
      expression: >-
        params.?subjects.orValue([]).exists(it, it.kind == 'User' && it.name == request.userInfo.username)
    - name: no-direct-escalation
      expression: >-
        !(request.resource.resource.endsWith('bindings') &&
          (request.?namespace.orValue('') == 'kube-escalate-records' ||
            dyn(object).metadata.?labels['kube-escalate/managed'].orValue('') == 'true'))
  validations:
    - message: an escalated user may not write roles or bindings, which would outlast the escalation
      reason: Forbidden
      expression: authorizer.group('*').resource('*').check('*').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-escalated-in-cluster
spec:
  policyName: charter-kubernetes-escalated-in-cluster
  validationActions: [Deny]
  paramRef:
    selector:
      matchLabels: {kube-escalate/managed: "true"}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-escalated-by-impersonation
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [roles, rolebindings, clusterroles, clusterrolebindings]
  matchConditions:
    - {name: turned-on, expression: "!@ALLOW_RBAC_CHANGES@"}
    - name: escalated
      expression: >-
        request.userInfo.username.startsWith('system:serviceaccount:kube-escalate-roles:')
  validations:
    - message: an escalated user may not write roles or bindings, which would outlast the escalation
      reason: Forbidden
      expression: authorizer.group('*').resource('*').check('*').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-escalated-by-impersonation
spec: {policyName: charter-kubernetes-escalated-by-impersonation, validationActions: [Deny]}
