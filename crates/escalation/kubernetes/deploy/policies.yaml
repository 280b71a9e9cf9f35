# The admission policies that `charter-kubernetes manifests` prints. Jobs end the access, and these keep it so.
#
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
  variables:
    - {name: new, expression: dyn(object)}
    - {name: old, expression: dyn(oldObject)}
    - {name: isJob, expression: request.resource.resource == 'jobs'}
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
          variables.new.metadata.?ownerReferences.orValue([]).map(owner, owner.apiVersion + '/' + owner.kind) ==
            ['batch/v1/Job'])
    - message: a binding keeps its user and its Job, and gets no finalizer
      expression: >-
        variables.isJob || request.operation != 'UPDATE' || (
          variables.new.?subjects.orValue([]) == variables.old.?subjects.orValue([]) &&
          size(variables.new.metadata.?finalizers.orValue([])) <= size(variables.old.metadata.?finalizers.orValue([])) &&
          (!has(variables.old.metadata.ownerReferences) ||
            variables.new.metadata.?ownerReferences.orValue([]) == variables.old.metadata.ownerReferences ||
            variables.new.metadata.?ownerReferences.orValue([]).map(owner, owner.apiVersion + '/' + owner.kind) ==
              ['batch/v1/Job']))
    - message: a Job of the connector starts no pod, has a deadline, and is deleted when that has passed
      expression: >-
        !variables.isJob || request.operation == 'DELETE' ||
        (variables.old != null && variables.new.spec == variables.old.spec) || (
          variables.new.spec.parallelism == 0 && has(variables.new.spec.activeDeadlineSeconds) &&
          variables.new.spec.?ttlSecondsAfterFinished.orValue(-1) == 0 &&
          !variables.new.spec.?suspend.orValue(false) && !has(variables.new.spec.managedBy))
---
# An escalated user may be allowed to edit Jobs and bindings. This policy keeps them from prolonging their own.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-protection
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchLabels: {kube-escalate/managed: "true"}
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [rolebindings, clusterrolebindings]
      # Deleting a Job can leave its binding without an owner.
      - apiGroups: [batch]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [jobs, jobs/status]
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/status]
  validations:
    # A Job would adopt such a pod, and not end until the pod has. Controllers create pods for users, so none is exempt.
    - message: no pod may have the label kube-escalate/managed
      reason: Forbidden
      expression: >-
        request.resource.resource != 'pods' || !dyn(object).metadata.?labels['kube-escalate/managed'].hasValue()
    - message: only Charter's connector creates or changes an escalation
      reason: Forbidden
      expression: >-
        'system:masters' in request.userInfo.groups || request.userInfo.username in [
          'system:serviceaccount:kube-escalate:charter-kubernetes', 'system:kube-controller-manager',
          'system:serviceaccount:kube-system:job-controller',
          'system:serviceaccount:kube-system:ttl-after-finished-controller',
          'system:serviceaccount:kube-system:generic-garbage-collector',
          'system:serviceaccount:kube-system:namespace-controller']
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-limits
spec: {policyName: charter-kubernetes-limits, validationActions: [Deny]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-protection
spec: {policyName: charter-kubernetes-protection, validationActions: [Deny]}
