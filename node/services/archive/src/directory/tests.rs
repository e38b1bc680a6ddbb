//! Tests for writing and reading files through [`ArchiveDirectory`].

use raftpool_ledger::archive::{Column, ColumnKind};

use super::*;
use crate::segment::write_rows;

const WIDE_MAX: u128 = 10_u128.pow(38) - 1;

/// Builds a test row. Each first-column value is shared by three rows, and the values cross
/// `i64::MAX`.
fn row(table: Table, number: u64) -> Row {
    let value = |(position, column): (usize, &Column)| match column.kind {
        ColumnKind::Unsigned if position == 0 => Value::Unsigned((1 << 63) - 9 + number / 3),
        ColumnKind::Unsigned => Value::Unsigned(u64::MAX - 99_999 + number),
        ColumnKind::Signed => Value::Signed(i64::MIN + number.cast_signed()),
        ColumnKind::Wide => Value::Wide(WIDE_MAX - u128::from(number)),
        ColumnKind::Text => Value::Text("é".repeat(number as usize % 3)),
        ColumnKind::Bytes => Value::Bytes(vec![0xff; number as usize % 3]),
    };
    table.columns().iter().enumerate().map(value).collect()
}

fn write(
    archive: &ArchiveDirectory,
    table: Table,
    rows: &[Row],
) -> Result<ArchiveFile, ArchiverError> {
    write_rows(archive, "coin/table/0001", table, |sink| rows.iter().cloned().try_for_each(sink))
}

fn scan(
    archive: &ArchiveDirectory,
    (file, table): (&ArchiveFile, Table),
    start: &[Value],
) -> Result<Vec<Row>, String> {
    let mut rows = Vec::new();
    let scanned = archive.scan(file, table.into(), start, &|_| Ok(()), &mut |row| {
        rows.push(row);
        match rows.len() {
            40 => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        }
    });
    scanned.map(|()| rows).map_err(|error| error.to_string())
}

#[test]
fn extreme_values_round_trip_in_every_table() {
    let root = tempfile::tempdir().unwrap();
    let archive = ArchiveDirectory::new(root.path().join("archive"));
    for table in Table::ALL {
        for count in [0, 35] {
            let rows = Vec::from_iter((0..count).map(|number| row(table, number)));
            let file = write(&archive, table, &rows).unwrap();
            archive.check_rows(&file, table).unwrap();
            assert_eq!(scan(&archive, (&file, table), &[]).unwrap(), rows);
        }
    }
}

#[test]
fn a_scan_starts_at_its_key_and_continues_across_slices() {
    let root = tempfile::tempdir().unwrap();
    let archive = ArchiveDirectory::new(root.path());
    // One large row group with a page index, and several small groups.
    for table in [Table::Weights, Table::DailyWork] {
        let rows = Vec::from_iter((0..17_000).map(|number| row(table, number)));
        let file = write(&archive, table, &rows).unwrap();
        for first in [0, 8_190, 8_191, 8_192, 16_384, 16_999] {
            let found = scan(&archive, (&file, table), &rows[first][..2]).unwrap();
            assert_eq!(found, rows[first..rows.len().min(first + 40)], "{first}");
        }
        let found = scan(&archive, (&file, table), &rows[8_192][..1]).unwrap();
        assert_eq!(found[0], rows[8_190]);
        let beyond = [Value::Unsigned(u64::MAX)];
        assert!(scan(&archive, (&file, table), &beyond).unwrap().is_empty());
    }
}

#[test]
fn paged_file_stores_addresses_once_per_group_and_a_lookup_decodes_one_page() {
    const MINERS: u64 = 2_001;
    let root = tempfile::tempdir().unwrap();
    let (archive, table) = (ArchiveDirectory::new(root.path()), Table::Weights);
    let weight = |number: u64| {
        let (block, miner) = (number / MINERS, number % MINERS);
        let address = Value::Text(blake3::hash(&miner.to_be_bytes()).to_string());
        vec![Value::Unsigned(block), Value::Unsigned(miner), address, Value::Wide(1)]
    };
    // More than one row group.
    let rows = Vec::from_iter((0..270 * MINERS).map(weight));
    let file = write(&archive, table, &rows).unwrap();
    assert!(file.size_bytes < file.rows / 2, "{file:?}");
    archive.check_rows(&file, table).unwrap();
    for block in [100, 265] {
        let (first, decoded) = (&rows[(block * MINERS) as usize], Mutex::new(Vec::new()));
        let reserve = |rows| {
            decoded.lock().push(rows);
            Ok(())
        };
        let scanned = archive.scan(&file, table.into(), &first[..2], &reserve, &mut |row| {
            assert_eq!(row, *first);
            ControlFlow::Break(())
        });
        scanned.unwrap();
        assert_eq!(*decoded.lock(), [8_192]);
    }
    let denied = archive.scan(&file, table.into(), &[], &|_| Err("denied".into()), &mut |_| {
        panic!("a row was decoded")
    });
    assert_eq!(denied.unwrap_err().to_string(), "denied");
}

#[test]
fn a_value_of_more_than_38_digits_is_an_error() {
    let root = tempfile::tempdir().unwrap();
    let mut row = row(Table::Weights, 0);
    *row.last_mut().unwrap() = Value::Wide(WIDE_MAX + 1);
    let written = write(&ArchiveDirectory::new(root.path()), Table::Weights, &[row]);
    assert!(written.unwrap_err().describe().contains("column weight"));
}

#[test]
fn missing_or_damaged_file_is_reported_despite_cached_rows() {
    let root = tempfile::tempdir().unwrap();
    let (archive, table) = (ArchiveDirectory::new(root.path()), Table::Lines);
    let file = write(&archive, table, &[row(table, 1)]).unwrap();
    scan(&archive, (&file, table), &[]).unwrap();
    let path = root.path().join(&file.name);
    let mut bytes = std::fs::read(&path).unwrap();
    bytes[10] ^= 1;
    std::fs::write(&path, bytes).unwrap();
    let damaged = format!("archive file {} is damaged: {WRONG_HASH}", file.name);
    let restarted = ArchiveDirectory::new(root.path());
    assert_eq!(scan(&restarted, (&file, table), &[]).unwrap_err(), damaged);
    assert_eq!(archive.check(&file).unwrap_err().to_string(), damaged);
    assert_eq!(archive.probe(&file).unwrap_err().to_string(), damaged);

    std::fs::remove_file(&path).unwrap();
    let missing = format!("archive file {} is missing", file.name);
    assert_eq!(scan(&archive, (&file, table), &[]).unwrap_err(), missing);
}

#[test]
fn bit_that_flips_after_the_file_was_hashed_is_never_served() {
    let root = tempfile::tempdir().unwrap();
    let table = Table::Weights;
    // Incompressible, so that the file has several blocks and still decodes with a flipped bit.
    let weight = |number: u64| {
        let random = *blake3::hash(&number.to_be_bytes()).as_bytes().first_chunk().unwrap();
        let mut row = row(table, number);
        row[3] = Value::Wide(u128::from_be_bytes(random) % WIDE_MAX);
        row
    };
    let rows = Vec::from_iter((0..20_000).map(weight));
    let file = write(&ArchiveDirectory::new(root.path()), table, &rows).unwrap();
    let path = root.path().join(&file.name);
    let intact = std::fs::read(&path).unwrap();
    for offset in (1_000..intact.len()).step_by(50_000) {
        std::fs::write(&path, &intact).unwrap();
        let archive = ArchiveDirectory::new(root.path());
        archive.check(&file).unwrap();
        let modified = path.metadata().unwrap().modified().unwrap();
        let mut bytes = intact.clone();
        bytes[offset] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        File::open(&path).unwrap().set_modified(modified).unwrap();
        let mut expected = rows.iter();
        let scanned = archive.scan(&file, table.into(), &[], &|_| Ok(()), &mut |row| {
            assert_eq!(Some(&row), expected.next());
            ControlFlow::Continue(())
        });
        assert!(scanned.is_err() && archive.probe(&file).is_err(), "{offset}");
    }
}
