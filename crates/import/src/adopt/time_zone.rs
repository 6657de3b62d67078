//! The time zone, unless it is UTC.

use super::adopted_setup::AdoptedSetup;
use super::node_answer::NodeAnswer;
use suil_base::core::PlainValue;

/// With `client: any`, the node keeps its time client.
pub fn adopt_time_zone(answer: &NodeAnswer, setup: &mut AdoptedSetup) {
    let zone = answer.lines("localtime").find_map(|target| Some(target.split_once("zoneinfo/")?.1));
    if let Some(zone) = zone.filter(|zone| !["UTC", "Etc/UTC"].contains(zone)) {
        setup.add_module("time", [("zone", PlainValue::from(zone)), ("client", PlainValue::from("any"))]);
    }
}
