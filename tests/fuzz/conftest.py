"""Prints the table of the fuzz targets after their tests."""

COLUMNS = ["target", "executions", "CPU seconds", "edges", "lines", "findings"]


def pytest_terminal_summary(terminalreporter):
    reports = [report for outcome in ("passed", "failed") for report in terminalreporter.stats.get(outcome, [])]
    rows = sorted(value for report in reports for key, value in report.user_properties if key == "row")
    for name, *figures in [COLUMNS, *rows] if rows else []:
        terminalreporter.write_line(f"{name:<10}" + "".join(f"{figure:>13}" for figure in figures))
