"""Draws the soak test's measurements as an SVG chart with one panel per measure."""

import math
from collections.abc import Mapping, Sequence

# The title of each panel, and the field and label of each of its lines.
PANELS = [
    ("Requests executed per second", [("perSecond", "mean"), ("peakPerSecond", "peak")]),
    ("Latency, ms", [("p50ms", "p50"), ("p99ms", "p99")]),
    ("Memory of the largest node, MiB", [("memoryMiB", "")]),
    ("Disk, GB", [("nodeGB", "largest node"), ("bucketGB", "bucket")]),
]
COLOURS = ["#0969da", "#bc4c00"]
CELL_WIDTH, CELL_HEIGHT = 400, 170
LEFT, TOP, WIDTH, HEIGHT = 55, 32, 325, 110

Row = Mapping[str, float]


def round_up(value: float) -> float:
    """Returns a round number of at least `value` whose half is round too."""
    if value <= 0:
        return 1
    unit = 10.0 ** math.floor(math.log10(value))
    return next(step * unit for step in (1, 2, 3, 4, 6, 8, 10, 20) if step * unit >= value)


def panel(title: str, lines: Sequence[tuple[str, str]], rows: Sequence[Row], kills: Sequence[float]) -> list[str]:
    end, top = rows[-1]["second"], round_up(max(row[field] for row in rows for field, _ in lines))
    legend = "".join(
        f'<tspan dx="10" fill="{colour}">{label}</tspan>'
        for (_, label), colour in zip(lines, COLOURS, strict=False) if label)
    parts = [f'<text y="-14"><tspan font-weight="bold">{title}</tspan>{legend}</text>']
    for share in (0, 0.5, 1):
        x, y = WIDTH * share, HEIGHT * (1 - share)
        parts += [
            f'<path d="M0 {y}h{WIDTH}" stroke="#d0d7de"/>',
            f'<text x="-6" y="{y + 4}" text-anchor="end">{top * share:,g}</text>',
            f'<text x="{x}" y="{HEIGHT + 18}" text-anchor="middle">{end * share / 60:.3g} min</text>']
    parts += [
        f'<path d="M{WIDTH * kill / end:.1f} {HEIGHT}v5" stroke="#cf222e" stroke-width="2"/>'
        for kill in kills if kill <= end]
    for (field, _), colour in zip(lines, COLOURS, strict=False):
        points = " ".join(f"{WIDTH * row['second'] / end:.1f},{HEIGHT * (1 - row[field] / top):.1f}" for row in rows)
        parts.append(f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2"/>')
    return parts


def chart(rows: Sequence[Row], kills: Sequence[float]) -> str:
    """Returns the SVG text. `rows` has at least one interval, and `kills` the seconds at which nodes were killed."""
    width, height = 2 * CELL_WIDTH, 2 * CELL_HEIGHT + 24
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        'font-family="sans-serif" font-size="11" fill="#1f2328">',
        "<title>Throughput, latency, memory and disk during the soak test</title>",
        f'<rect width="{width}" height="{height}" fill="#fff"/>']
    for number, (title, lines) in enumerate(PANELS):
        x, y = number % 2 * CELL_WIDTH + LEFT, number // 2 * CELL_HEIGHT + TOP
        parts += [f'<g transform="translate({x} {y})">', *panel(title, lines, rows, kills), "</g>"]
    parts.append(f'<text x="{LEFT}" y="{height - 8}" fill="#cf222e">Each red mark is a killed node.</text>')
    return "\n".join([*parts, "</svg>", ""])
