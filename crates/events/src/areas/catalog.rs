//! The catalog: the registered permission keys and object types.

use crate::{
    key::PermissionKey,
    names::{ActionAlias, DisplayName, Namespace, ObjectType},
    registry::payload,
};

payload! {
    /// One permission as registered.
    PermissionDefinition {
        /// The key, in the namespace that registers it.
        key: PermissionKey,
        /// What the permission allows, for people.
        description: DisplayName,
        /// The object types it can be granted on, sorted. `any` means every type. Absent: only the whole platform.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        object_types: Vec<ObjectType>,
    }
}

payload! {
    /// A short action name of an object type.
    AliasDefinition {
        /// The short name.
        alias: ActionAlias,
        /// The permission key that the alias means.
        key: PermissionKey,
    }
}

payload! {
    /// One object type as registered.
    ObjectTypeDefinition {
        /// The type's name, unique in the installation.
        name: ObjectType,
        /// The permission to read an object of the type.
        read: PermissionKey,
        /// The permission to create one.
        create: PermissionKey,
        /// The permission to rename or delete one.
        manage: PermissionKey,
        /// The type's action aliases, sorted.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        aliases: Vec<AliasDefinition>,
    }
}

payload! {
    /// Permissions were added to the catalog, or changed their description or object types. A deprecated permission
    /// becomes current again.
    PermissionsRegistered {
        /// The namespace of the keys.
        namespace: Namespace,
        /// The revision of core's catalog, or of an integration's application. An older build never overwrites what a
        /// newer build has registered.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        revision: Option<u32>,
        /// The permissions, sorted by key.
        permissions: Vec<PermissionDefinition>,
    }
}

payload! {
    /// Permissions were deprecated: they can't be granted any more. Existing grants of them still count.
    PermissionsDeprecated {
        /// The namespace of the keys.
        namespace: Namespace,
        /// The keys, sorted.
        keys: Vec<PermissionKey>,
    }
}

payload! {
    /// Permissions were removed from the catalog. Separate events of the same command remove them from roles and grants
    /// that allow; denies keep them.
    PermissionsRemoved {
        /// The namespace of the keys.
        namespace: Namespace,
        /// The keys, sorted.
        keys: Vec<PermissionKey>,
    }
}

payload! {
    /// Object types were added to the catalog, or gained aliases.
    ObjectTypesRegistered {
        /// The namespace of the types.
        namespace: Namespace,
        /// The object types, sorted by name.
        types: Vec<ObjectTypeDefinition>,
    }
}

payload! {
    /// Container types, whose objects hold other objects, were added to the catalog, or gained aliases.
    ContainerTypesRegistered {
        /// The namespace of the types.
        namespace: Namespace,
        /// The container types, sorted by name.
        types: Vec<ObjectTypeDefinition>,
    }
}

payload! {
    /// Object types were removed from the catalog. No object of these types existed.
    ObjectTypesRemoved {
        /// The namespace of the types.
        namespace: Namespace,
        /// The types, sorted.
        types: Vec<ObjectType>,
    }
}
