//! Reads figures from the tables of a report. The earlier benchmark writes them in no other form.

use anyhow::{Context, bail, ensure};

/// The first figure of a row.
pub(super) struct Figure {
    pub(super) name: String,
    pub(super) text: String,
    /// More is better: a rate, or the inverse of a time or a size.
    pub(super) merit: f64,
}

/// Returns the figures of the rows that begin with one of these texts, each of which must occur.
pub(super) fn figures(report: &str, rows: &[&str]) -> anyhow::Result<Vec<Figure>> {
    let (sections, _) = report.split_once("\n## Goals").context("a report ends with its goals")?;
    let mut figures = Vec::new();
    let mut database = None;
    for line in sections.lines().filter(|line| line.starts_with("| ")) {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        let [_, label, cell, ..] = cells[..] else { bail!("a row has no figure: {line}") };
        database = ["SQLite", "PostgreSQL"].into_iter().find(|name| label.starts_with(name)).or(database);
        if !rows.iter().any(|row| label.starts_with(row)) {
            continue;
        }
        let name = database.map_or_else(|| label.to_owned(), |database| format!("{label}, {database}"));
        match cell.split_once(" / ") {
            Some((first, second)) => {
                figures.push(figure(format!("{name}, the first"), first)?);
                figures.push(figure(format!("{name}, the second"), second)?);
            }
            None => figures.push(figure(name, cell)?),
        }
    }
    for row in rows {
        ensure!(
            figures.iter().any(|figure| figure.name.starts_with(row)),
            "no row begins with {row}:\n{report}"
        );
    }
    Ok(figures)
}

fn figure(name: String, cell: &str) -> anyhow::Result<Figure> {
    let text = cell.split_once(" [").map_or(cell, |(median, _)| median);
    let (number, unit) = text.split_once(' ').unwrap_or((text, ""));
    let number: f64 = number.replace(',', "").parse().with_context(|| format!("read `{cell}` of {name}"))?;
    let merit = match unit {
        "" if name.ends_with("MiB") => 1.0 / number,
        "" => number,
        "ns" => 1e9 / number,
        "µs" => 1e6 / number,
        "ms" => 1e3 / number,
        "s" => 1.0 / number,
        _ => bail!("`{cell}` of {name} has an unknown unit"),
    };
    Ok(Figure { name, text: text.to_owned(), merit })
}
