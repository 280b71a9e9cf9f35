namespace: docs
permissions:
  - {key: docs.doc.read, description: Read a document, object_types: [doc]}
  - {key: docs.doc.edit, description: Edit a document, object_types: [doc]}
  - {key: docs.doc.create, description: Create a document, object_types: [folder]}
  - {key: docs.doc.manage, description: Rename or delete a document, object_types: [doc]}
  - {key: docs.project.read, description: See a project, object_types: [project]}
  - {key: docs.project.create, description: Create a project, object_types: [folder]}
  - {key: docs.project.manage, description: Rename or delete a project, object_types: [project]}
object_types:
  - {name: project, container: true, read: docs.project.read, create: docs.project.create, manage: docs.project.manage}
  - {name: doc, read: docs.doc.read, create: docs.doc.create, manage: docs.doc.manage}
