# Direct escalation gives users `create`, `delete` and `bind`. This policy lets them use those for nothing else.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-direct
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
        operations: [CREATE]
        resources: [jobs]
  matchConditions:
    - name: direct-user
      expression: >-
        !('system:masters' in request.userInfo.groups) &&
        request.?namespace.orValue('') != 'kube-escalate-records' &&
        authorizer.group('kube-escalate').resource(request.resource.resource)
          .namespace(request.?namespace.orValue('')).check('escalate-directly').allowed()
    # A controller with `*` for groups and verbs has that mark too, but not the mark on an invented resource. A stored role
    # may lack the second mark, so a user without a wildcard is bound too.
    - name: no-wildcard
      expression: >-
        authorizer.group('kube-escalate').resource('direct-escalations')
          .namespace(request.?namespace.orValue('')).check('escalate-directly').allowed() ||
        !authorizer.group('kube-escalate').resource(request.resource.resource)
          .namespace(request.?namespace.orValue('')).check('any-verb').allowed()
  variables:
    - {name: new, expression: dyn(object)}
    - {name: old, expression: dyn(oldObject)}
    - {name: isJob, expression: request.resource.resource == 'jobs'}
    - name: place
      expression: request.?namespace.orValue('')
    - name: scope
      expression: "variables.place == '' ? 'cluster' : 'ns/' + variables.place"
    - name: role
      expression: variables.new.roleRef.name
    - name: isNew
      expression: >-
        request.operation == 'CREATE' && variables.new.metadata.?labels['kube-escalate/managed'].orValue('') == 'true'
    - name: isNewBinding
      expression: variables.isNew && !variables.isJob
    - name: isOwnEnd
      expression: >-
        request.operation == 'DELETE' &&
        variables.old.metadata.?labels['kube-escalate/managed'].orValue('') == 'true' &&
        variables.old.?subjects.orValue([]).map(it, it.kind + ':' + it.name) == ['User:' + request.userInfo.username]
    - name: mayDoEverything
      expression: authorizer.group('*').resource('*').namespace(variables.place).check('*').allowed()
    # Direct escalation never gives `update`, so that right has another source.
    - name: hasOtherRights
      expression: >-
        authorizer.group(request.resource.group).resource(request.resource.resource)
          .namespace(variables.place).check('update').allowed()
    # The connector's own roles have `bind` too.
    - name: usesBind
      expression: >-
        !variables.isJob && request.operation != 'DELETE' && (variables.role.startsWith('charter-kubernetes') ||
        authorizer.group('rbac.authorization.k8s.io')
          .resource(variables.new.roleRef.kind == 'Role' ? 'roles' : 'clusterroles')
          .namespace(variables.place).name(variables.role).check('bind').allowed())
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
    - message: the rights of direct escalation are only for your own managed bindings
      reason: Forbidden
      expression: >-
        variables.isNew || variables.isOwnEnd || variables.mayDoEverything ||
        (variables.hasOtherRights && !variables.usesBind)
    - message: a direct escalation is for your own name, and no other
      expression: >-
        !variables.isNewBinding ||
        variables.new.?subjects.orValue([]).map(it, it.kind + ':' + it.name) == ['User:' + request.userInfo.username]
    - message: the settings do not offer this role there for direct escalation
      expression: >-
        !variables.isNewBinding ||
        variables.place + '/' + variables.new.roleRef.kind + '/' + variables.role in variables.offers
    - message: kube-escalate/expires-at has to be a time in UTC within the next @DIRECT_SECONDS_MAX@ seconds
      expression: "!variables.isNewBinding || variables.hasRightEnd"
    - message: a direct escalation has the name of its record, the label charter/direct, and no finalizer
      expression: >-
        !variables.isNew || (
          variables.new.metadata.name.matches('^kube-escalate-direct-[0-9a-f]{20}$') &&
          'charter/direct' in variables.new.metadata.labels && !has(variables.new.metadata.finalizers))
    - message: the Job of a direct escalation starts no pod, and is deleted at a deadline within the maximum
      expression: >-
        !variables.isNew || !variables.isJob || (
          variables.new.spec.parallelism == 0 && has(variables.new.spec.activeDeadlineSeconds) &&
          variables.new.spec.activeDeadlineSeconds <= @DIRECT_SECONDS_MAX@ &&
          variables.new.spec.?selector.?matchLabels['kube-escalate/managed'].orValue('') == 'true' &&
          variables.new.spec.?ttlSecondsAfterFinished.orValue(-1) == 0 &&
          !variables.new.spec.?suspend.orValue(false) && !has(variables.new.spec.managedBy))
    - message: a direct escalation has at most 30 labels and 30 annotations, of 2,000 characters each
      expression: >-
        !variables.isNew ||
        [variables.new.metadata.labels, variables.new.metadata.?annotations.orValue({})]
          .all(texts, size(texts) <= 30 && texts.all(key, size(texts[key]) <= 2000))
    # Three questions would cost more than one expression may.
    - message: a direct escalation needs a record of its user first, as `kubectl escalate --direct` writes it
      expression: >-
        !variables.isNewBinding || request.dryRun ||
        authorizer.serviceAccount('kube-escalate-records', variables.facts[0]).group('kube-escalate')
          .resource('records').namespace('kube-escalate-records').check('vouch').allowed()
    - message: a direct escalation needs a record of its role first, as `kubectl escalate --direct` writes it
      expression: >-
        !variables.isNewBinding || request.dryRun ||
        authorizer.serviceAccount('kube-escalate-records', variables.facts[1]).group('kube-escalate')
          .resource('records').namespace('kube-escalate-records').check('vouch').allowed()
    - message: a direct escalation needs a record of its place and end first, as `kubectl escalate --direct` writes it
      expression: >-
        !variables.isNewBinding || request.dryRun ||
        authorizer.serviceAccount('kube-escalate-records', variables.facts[2]).group('kube-escalate')
          .resource('records').namespace('kube-escalate-records').check('vouch').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-direct
spec: {policyName: charter-kubernetes-direct, validationActions: [Deny]}
---
# RBAC lets a user pass on what they have. An account that got `bind` in that way would be under no policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: charter-kubernetes-direct-roles
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [roles, clusterroles]
  matchConditions:
    - name: direct-user
      expression: >-
        authorizer.group('kube-escalate').resource('rolebindings')
          .namespace(request.?namespace.orValue('')).check('escalate-directly').allowed()
    - name: no-wildcard
      expression: >-
        authorizer.group('kube-escalate').resource('direct-escalations')
          .namespace(request.?namespace.orValue('')).check('escalate-directly').allowed() ||
        !authorizer.group('kube-escalate').resource('rolebindings')
          .namespace(request.?namespace.orValue('')).check('any-verb').allowed()
  validations:
    - message: the rights of direct escalation can't be passed on
      reason: Forbidden
      expression: >-
        authorizer.group('*').resource('*').namespace(request.?namespace.orValue('')).check('*').allowed() ||
        dyn(object).?rules.orValue(null) == null || object.rules.all(rule, !('bind' in rule.verbs))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: charter-kubernetes-direct-roles
spec: {policyName: charter-kubernetes-direct-roles, validationActions: [Deny]}
