//! The life cycles on Debian nodes that are dressed as Ubuntu 24.04 and 26.04.

macro_rules! life_cycles_on_ubuntu {
    ($($kind:ident)*) => {$(
        mod $kind {
            use super::super::{live_through};

            const NODE: &str = concat!(stringify!($kind), "1");

            life_cycles_on!(
                NODE: accounts apps base certificates cron fail2ban files firewall hardening mariadb metrics
                network nginx packages php postgresql services ssh time updates valkey
            );
        }
    )*};
}

life_cycles_on_ubuntu!(noble resolute);
