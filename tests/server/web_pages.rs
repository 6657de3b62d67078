//! Tests the pages in a real browser: the graph as a file, `suil serve`, and the site of the manual.

mod graph_page;
mod manual_site;
mod node_pages;
mod page_behaviour;
mod page_steps;
mod serve_page;
mod web_driver;
