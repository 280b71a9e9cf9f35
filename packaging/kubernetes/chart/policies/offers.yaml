# Namespaces by label, and ClusterRoleBindings, need a cluster-wide `bind`. This keeps each role to where it is offered.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-offers
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [rolebindings, clusterrolebindings]
  matchConditions:
    - {name: turned-on, expression: "@BINDS_ANYWHERE@"}
    - name: connector
      expression: request.userInfo.username == 'system:serviceaccount:kube-escalate:charter-kubernetes'
  variables:
    - name: listed
      expression: >-
        @LISTED_OFFERS@
    - name: groups
      expression: >-
        dyn(@GROUP_OFFERS@)
    - name: place
      expression: request.?namespace.orValue('')
    - name: role
      expression: object.roleRef.kind + '/' + object.roleRef.name
    - name: labels
      expression: namespaceObject.metadata.labels.map(key, key + '=' + namespaceObject.metadata.labels[key])
  validations:
    - message: the settings do not offer this role there
      expression: >-
        variables.place + '/' + variables.role in variables.listed || (
          !(variables.place in ['', 'kube-escalate', 'kube-escalate-roles', 'kube-escalate-records']) &&
          variables.groups.exists(group,
            variables.role in group.roles && group.labels.all(label, label in variables.labels)))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-offers
spec: {policyName: charter-kubernetes-offers, validationActions: [Deny]}
