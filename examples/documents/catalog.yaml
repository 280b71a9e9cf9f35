namespace: docs
revision: 1
permissions:
  - {key: docs.doc.read, description: Read a document, object_types: [doc]}
  - {key: docs.doc.edit, description: Edit a document, object_types: [doc]}
  - {key: docs.doc.create, description: Create a document, object_types: [folder]}
  - {key: docs.doc.manage, description: Rename or delete a document, object_types: [doc]}
object_types:
  - {name: doc, read: docs.doc.read, create: docs.doc.create, manage: docs.doc.manage}
roles:
  - {slug: viewer, permissions: [docs.doc.read]}
  - {slug: editor, permissions: [docs.doc.read, docs.doc.edit, docs.doc.create, core.grant.manage]}
