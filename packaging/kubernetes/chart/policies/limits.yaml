# RBAC can't limit what a created object contains, or select objects by a label. This policy does both for the connector.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-limits
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [rolebindings, clusterrolebindings]
      - apiGroups: [batch]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [jobs]
  matchConditions:
    - name: connector
      expression: request.userInfo.username == 'system:serviceaccount:kube-escalate:charter-kubernetes'
    - name: no-record
      expression: >-
        !(oldObject != null && request.?namespace.orValue('') == 'kube-escalate-records' &&
          dyn(oldObject).metadata.?labels['charter/record'].hasValue())
  variables:
    - {name: keepsAccess, expression: "@KEEPS_ACCESS@"}
    - {name: new, expression: dyn(object)}
    - {name: old, expression: dyn(oldObject)}
    - {name: isJob, expression: request.resource.resource == 'jobs'}
    - name: owners
      expression: variables.new.metadata.?ownerReferences.orValue([]).map(owner, owner.apiVersion + '/' + owner.kind)
    - name: hasRightOwner
      expression: variables.owners == ['batch/v1/Job'] || (variables.keepsAccess && size(variables.owners) == 0)
  validations:
    - message: the connector may only touch what has the label kube-escalate/managed=true
      expression: >-
        [variables.new, variables.old].all(it, it == null ||
          it.metadata.?labels['kube-escalate/managed'].orValue('') == 'true')
    - message: a binding of the connector is for one user, is owned by one Job, and has no finalizer
      expression: >-
        variables.isJob || request.operation != 'CREATE' || (
          size(variables.new.?subjects.orValue([])) == 1 && variables.new.subjects[0].kind == 'User' &&
          !variables.new.subjects[0].name.startsWith('system:') && !has(variables.new.metadata.finalizers) &&
          variables.hasRightOwner)
    - message: a binding keeps its user and its Job, and gets no finalizer
      expression: >-
        variables.isJob || request.operation != 'UPDATE' || (
          variables.new.?subjects.orValue([]) == variables.old.?subjects.orValue([]) &&
          size(variables.new.metadata.?finalizers.orValue([])) <= size(variables.old.metadata.?finalizers.orValue([])) &&
          (!has(variables.old.metadata.ownerReferences) ||
            variables.new.metadata.?ownerReferences.orValue([]) == variables.old.metadata.ownerReferences ||
            variables.hasRightOwner))
    - message: a Job of the connector starts no pod, has a deadline, and is deleted when that has passed
      expression: >-
        !variables.isJob || request.operation == 'DELETE' ||
        (variables.old != null && variables.new.spec == variables.old.spec) || (
          variables.new.spec.parallelism == 0 && has(variables.new.spec.activeDeadlineSeconds) &&
          variables.new.spec.?ttlSecondsAfterFinished.orValue(-1) == 0 &&
          !variables.new.spec.?suspend.orValue(false) && !has(variables.new.spec.managedBy))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-limits
spec: {policyName: charter-kubernetes-limits, validationActions: [Deny]}
