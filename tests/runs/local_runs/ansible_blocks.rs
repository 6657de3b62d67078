//! A `block` takes the place of the same block of Ansible, and leaves Ansible's other blocks alone.

use crate::common::node_sandbox::NodeSandbox;

#[test]
fn a_block_of_ansible_is_never_doubled() {
    let own = "# BEGIN hosts\na\nb\nc\n# END hosts\n";
    for (marker, lines, is_twin) in
        [("", "a\nb\nc\n", true), ("", "a\nb\nold\n", true), (" hosts", "old\n", true), ("", "a\nother\n", false)]
    {
        let sandbox = NodeSandbox::new(&["own"]);
        sandbox.module(
            "own",
            "",
            "def resources(config):\n    return block('@/file', marker = 'hosts', content = 'a\\nb\\nc\\n')\n",
        );
        let before =
            format!("top\n# BEGIN ANSIBLE MANAGED BLOCK{marker}\n{lines}# END ANSIBLE MANAGED BLOCK{marker}\nend\n");
        sandbox.write_node_file("file", &before);
        sandbox.apply(&["--confirm"]).expect(0);
        assert_eq!(sandbox.read_node_file("file"), if is_twin { format!("top\n{own}end\n") } else { before + own });
    }
}
