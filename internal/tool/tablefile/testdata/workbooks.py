"""Writes the workbooks of TestWorkbooksOfOtherPrograms into a folder, each with XlsxWriter and with openpyxl."""

import datetime
import sys
from pathlib import Path

import openpyxl
import xlsxwriter
from openpyxl.utils.datetime import CALENDAR_MAC_1904
from openpyxl.worksheet.table import Table

DAY = (datetime.date(2026, 3, 4), "yyyy-mm-dd")
EURO, DOLLAR = "#,##0.00 [$€-407]", '"$"#,##0.00'
HOURS = datetime.timedelta(hours=1)


def column(*cells):
    """Returns rows with a name and one of the cells. A cell is a value, or a value with its format."""
    return [["name", "value"]] + [[chr(ord("a") + i), cell] for i, cell in enumerate(cells)]


BOOKS = {
    "products": [["name", "price", "count", "amount"], ["a", 12.5, 4, "=B2*C2"], ["b", 3.5, 0, "=B3*C3"]],
    "lookups": [["name", "value"], ["a", "=LEN(A2)"], ["b", '=IF(A3="b",0,1)']],
    "total": [*column(2, 3), ["Total", "=SUM(B2:B3)"]],
    "shifts": column((0.75, "h:mm"), (1, "h:mm"), (1.25, "h:mm:ss"), (-0.125, "h:mm")),
    "durations": column((30 * HOURS, "[h]:mm"), (-2 * HOURS, "[h]:mm:ss"), (1.5, 'd "days" hh:mm'), (2, "mm:ss")),
    "dates": column(DAY, (-18259, "yyyy-mm-dd")),
    "dates_1904": column(DAY, (datetime.date(1904, 1, 20), "yyyy-mm-dd")),
    "shifts_1904": column((0.75, "h:mm"), (1.25, "h:mm"), (-0.125, "h:mm")),
    "day_zero": column(DAY, (0, "yyyy-mm-dd"), (20260304, "yyyy-mm-dd")),
    "day_zero_1904": column(DAY, (0, "yyyy-mm-dd")),
    "error": column(1, "=1/0"),
    "one_currency": column((1234.5, EURO), (-3, EURO)),
    "two_currencies": column((1234.5, EURO), (3, DOLLAR)),
    "percent": column((0.19, "0%"), (0.075, "0.0%")),
    "percent_or_amount": column((0.1, "0%"), (5, DOLLAR)),
    "lists": column(3, "2,4"),
    "footnote": [*column(1, 2), [], ["Figures are provisional."]],
    "declared": [["name", "value", None, "ask Ann"], ["a", 1], ["b", 2], ["Provisional"], [], ["c", 9]],
}
TABLES = {"declared": "A1:B3"}


def cells(rows):
    for y, row in enumerate(rows):
        for x, cell in enumerate(row):
            if cell is not None:
                value, code = cell if isinstance(cell, tuple) else (cell, "General")
                yield y, x, value, code


def with_xlsxwriter(path, name, rows):
    with xlsxwriter.Workbook(path, {"date_1904": name.endswith("1904")}) as book:
        sheet = book.add_worksheet()
        if name in TABLES:
            sheet.add_table(TABLES[name], {"columns": [{"header": "name"}, {"header": "value"}]})
        for y, x, value, code in cells(rows):
            sheet.write(y, x, value, book.add_format({"num_format": code}))


def with_openpyxl(path, name, rows):
    book = openpyxl.Workbook()
    if name.endswith("1904"):
        book.epoch = CALENDAR_MAC_1904
    for y, x, value, code in cells(rows):
        book.active.cell(y + 1, x + 1, value).number_format = code
    if name in TABLES:
        book.active.add_table(Table(displayName="Table1", ref=TABLES[name]))
    book.save(path)


def main(folder):
    for name, rows in BOOKS.items():
        with_xlsxwriter(folder / f"{name}.xlsxwriter.xlsx", name, rows)
        with_openpyxl(folder / f"{name}.openpyxl.xlsx", name, rows)


main(Path(sys.argv[1]))
