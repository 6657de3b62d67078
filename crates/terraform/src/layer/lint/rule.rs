//! The rules of the check.

crate::words! {
    /// A rule, with its name in output and in the manual.
    LintRule {
        ReadOtherwise = "read-otherwise",
        EnvelopeInCode = "envelope-in-code",
        ReservedName = "reserved-name",
        DeclaredInJson = "declared-in-json",
        SetInJson = "set-in-json",
        UnreadFile = "unread-file",
        LayerName = "layer-name",
        StacksPath = "stacks-path",
        EnvironmentOrder = "environment-order",
        NestedOverride = "nested-override",
        OverrideSuffix = "override-suffix",
        MethodName = "method-name",
        SharedSecret = "shared-secret",
        ListAddsUp = "list-adds-up",
        LostMode = "lost-mode",
    }
}
