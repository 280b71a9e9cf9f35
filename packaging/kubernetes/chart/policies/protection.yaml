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
  variables:
    # The policy charter-kubernetes-direct judges these.
    - name: isDirect
      expression: >-
        @HAS_DIRECT@ && request.operation == 'CREATE' &&
        authorizer.group('kube-escalate').resource(request.resource.resource)
          .namespace(request.?namespace.orValue('')).check('escalate-directly').allowed()
    - name: isNoWildcard
      expression: >-
        authorizer.group('kube-escalate').resource('direct-escalations')
          .namespace(request.?namespace.orValue('')).check('escalate-directly').allowed() ||
        !authorizer.group('kube-escalate').resource(request.resource.resource)
          .namespace(request.?namespace.orValue('')).check('any-verb').allowed()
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
          'system:serviceaccount:kube-system:namespace-controller'] || (variables.isDirect && variables.isNoWildcard)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-protection
spec: {policyName: charter-kubernetes-protection, validationActions: [Deny]}
---
# The cluster deletes a binding only after the objects that name it as their owner, and a finalizer keeps those. This
# policy runs once for each managed RoleBinding in the namespace. It sees every write, so its failure must refuse none.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-dependents
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding}
  matchConstraints:
    resourceRules:
      - apiGroups: ["*"]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: ["*", "*/status"]
        scope: Namespaced
  validations:
    - message: the binding of an escalation can't own other objects
      reason: Forbidden
      expression: object.metadata.?ownerReferences.orValue([]).all(owner, owner.uid != params.metadata.uid)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-dependents
spec:
  policyName: charter-kubernetes-dependents
  validationActions: [Deny]
  paramRef:
    selector:
      matchLabels: {kube-escalate/managed: "true"}
    parameterNotFoundAction: Allow
