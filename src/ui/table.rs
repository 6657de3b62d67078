//! Tables with aligned columns. The last column gets the remaining width and is cut there.

use super::{Paint, terminal_text};

/// Rows under headings.
#[derive(Clone, Debug, Default)]
pub struct TextTable {
    headings: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl TextTable {
    pub fn new<'a>(headings: impl IntoIterator<Item = &'a str>) -> TextTable {
        TextTable { headings: headings.into_iter().map(str::to_owned).collect(), rows: Vec::new() }
    }

    pub fn row<T: Into<String>>(&mut self, cells: impl IntoIterator<Item = T>) {
        self.rows.push(cells.into_iter().map(|cell| terminal_text::clean_line(&cell.into())).collect());
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Renders the table. `columns` is the width of the terminal; `None`, as for a pipe, cuts nothing.
    pub fn render(&self, columns: Option<usize>, paint: Paint) -> String {
        let widths: Vec<usize> = (0..self.headings.len())
            .map(|i| {
                self.all()
                    .filter_map(|row| row.get(i))
                    .map(|cell| terminal_text::measure_width(cell))
                    .max()
                    .unwrap_or(0)
            })
            .collect();
        let mut out = String::new();
        for (n, row) in self.all().enumerate() {
            let mut line = String::new();
            for (i, cell) in row.iter().enumerate() {
                line.push_str(cell);
                if i + 1 < row.len() {
                    let width = widths.get(i).copied().unwrap_or(0);
                    line.push_str(&" ".repeat(width.saturating_sub(terminal_text::measure_width(cell)) + 2));
                }
            }
            let line = columns.map_or_else(|| line.clone(), |columns| terminal_text::cut_line(&line, columns));
            let line = line.trim_end();
            out.push_str(&if n == 0 { paint.heading(line) } else { line.to_owned() });
            out.push('\n');
        }
        out
    }

    /// Renders the table without cutting it. If it is wider than `columns`, the last cell of each row goes below it.
    pub fn render_whole(&self, columns: Option<usize>, paint: Paint) -> String {
        let is_wider = |columns: &usize| {
            self.render(None, Paint::OFF).lines().any(|line| terminal_text::measure_width(line) > *columns)
        };
        let Some(columns) = columns.filter(is_wider) else { return self.render(None, paint) };
        let mut narrow = self.clone();
        narrow.headings.pop();
        let last: Vec<String> = narrow.rows.iter_mut().map(|row| row.pop().unwrap_or_default()).collect();
        let below = std::iter::once("").chain(last.iter().map(String::as_str));
        let text = narrow.render(None, paint);
        let rows = text.lines().zip(below);
        rows.map(|(row, cell)| format!("{row}\n{}", terminal_text::wrap_line(cell, "    ", columns))).collect()
    }

    fn all(&self) -> impl Iterator<Item = &Vec<String>> {
        std::iter::once(&self.headings).chain(&self.rows)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_aligned_by_what_is_seen_and_cut_at_the_screen() {
        let mut table = TextTable::new(["node", "role", "modules"]);
        table.row(["日本", "web", "nginx, motd, accounts, time"]);
        table.row(["db-01", "", "postgres"]);
        let want = "node   role  modules\n日本   web   nginx, motd, a…\ndb-01        postgres\n";
        assert_eq!(table.render(Some(28), Paint::OFF), want);
        assert!(table.render(None, Paint::OFF).contains("accounts, time"));
        let want = "node   role\n日本   web\n    nginx, motd, accounts,\n    time\ndb-01\n    postgres\n";
        assert_eq!(table.render_whole(Some(28), Paint::OFF), want);
        assert_eq!(table.render_whole(Some(80), Paint::OFF), table.render(None, Paint::OFF));
    }
}
