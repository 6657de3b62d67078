//! Tests the pages in a real browser: the graph as a file, `suil serve`, and the site of the manual.

mod graph_page;
mod manual_site;
mod serve_page;
mod web_driver;
