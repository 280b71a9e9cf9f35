# A record of a direct escalation is true when it is created, and only the connector changes or deletes it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-records
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [rolebindings]
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: kube-escalate-records}
  matchConditions:
    - name: user
      expression: >-
        !('system:masters' in request.userInfo.groups || request.userInfo.username in [
          'system:serviceaccount:kube-escalate:charter-kubernetes', 'system:kube-controller-manager',
          'system:serviceaccount:kube-system:namespace-controller'])
    - name: no-installation
      expression: >-
        [dyn(object), dyn(oldObject)].exists(it, it != null && it.roleRef.name == 'record') ||
        !authorizer.group('*').resource('*').check('*').allowed()
  variables:
    - {name: new, expression: dyn(object)}
    - name: scope
      expression: variables.new.metadata.annotations['charter/scope']
    - name: role
      expression: variables.new.metadata.annotations['charter/role']
    - name: place
      expression: "variables.scope == 'cluster' ? '' : variables.scope.substring(3)"
    - name: offers
      expression: >-
        @DIRECT_OFFERS@
    - name: end
      expression: variables.new.metadata.?annotations['kube-escalate/expires-at'].orValue('')
    - name: length
      expression: timestamp(variables.end) - timestamp(variables.new.metadata.creationTimestamp)
    - name: hasRightEnd
      expression: >-
        variables.end.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}Z$') &&
        variables.length > duration('0s') && variables.length <= duration('@DIRECT_SECONDS_MAX@s')
    # The names of the subjects of a record. src/direct.rs explains them.
    - name: facts
      expression: >-
        [request.userInfo.username + ' user', variables.role + ' role', variables.scope + ' ' + variables.end]
          .map(fact, '%x'.format([string(fact)]))
          .map(hex, variables.new.metadata.name + '.' + hex.substring(size(hex) > 200 ? size(hex) - 200 : 0))
  validations:
    - message: only Charter's connector changes or deletes a record
      reason: Forbidden
      expression: request.operation == 'CREATE'
    - message: a record has the form that `kubectl escalate --direct` gives it
      expression: >-
        request.operation != 'CREATE' || (
          variables.new.roleRef.kind == 'Role' && variables.new.roleRef.name == 'record' &&
          variables.new.metadata.name.matches('^kube-escalate-direct-[0-9a-f]{20}$') &&
          variables.new.metadata.labels['charter/record'] == 'open' &&
          !('kube-escalate/managed' in variables.new.metadata.labels) &&
          !has(variables.new.metadata.finalizers) && !has(variables.new.metadata.ownerReferences) &&
          variables.new.metadata.annotations.all(key, !key.startsWith('connector.charter/')) &&
          variables.new.subjects.map(it, it.name) == variables.facts &&
          variables.new.subjects.all(it, it.kind == 'ServiceAccount'))
    - message: a record has your own name, an offered role, a reason, and an end within the maximum
      expression: >-
        request.operation != 'CREATE' || (
          variables.new.metadata.annotations['kube-escalate/requester'] == request.userInfo.username &&
          variables.scope.matches('^(cluster|ns/.+)$') &&
          ['/Role/', '/ClusterRole/'].exists(kind, variables.place + kind + variables.role in variables.offers) &&
          size(variables.new.metadata.annotations['kube-escalate/reason']) > 0 && variables.hasRightEnd)
    - message: a record has at most 30 labels and 30 annotations, of 2,000 characters each
      expression: >-
        request.operation != 'CREATE' ||
        [variables.new.metadata.labels, variables.new.metadata.?annotations.orValue({})]
          .all(texts, size(texts) <= 30 && texts.all(key, size(texts[key]) <= 2000))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-records
spec: {policyName: charter-kubernetes-records, validationActions: [Deny]}
