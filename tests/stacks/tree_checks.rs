//! Tests `suil infra diff`, `lint`, `drift` and `versions`, which compare a tree of layers with something else.

mod git_layers;
mod layer_diff;
mod layer_lint;
mod module_versions;
mod stack_drift;
