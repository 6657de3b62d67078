config: {filesystems: [{device: /dev/sdx1, mount: /srv}]}
fails: the node does not have this device
