"""Writes the figures of a report as files for a paper."""

from __future__ import annotations

import errno
import warnings
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.evaluation.drawing import ReportFigure, figure_of
from swarm_consensus.utilities.whole_file import replacing

if TYPE_CHECKING:
    from matplotlib.figure import Figure
    from matplotlib.transforms import Bbox

COLUMN, _PAGE = 3.5, 7.16  # inches: one and two columns of an IEEE paper
_HEIGHT, _MAP_HEIGHT = 2.4, 4.5  # inches; a map is cropped to its proportions
_PAD = 0.03  # inches around a label that leaves the figure
_DPI = 300
_METADATA: dict[str, dict[str, Any]] = {  # without dates, so that the same run gives the same bytes
    "pdf": {"CreationDate": None},
    "svg": {"Date": None},
    "png": {},
}
FORMATS = tuple(_METADATA)
_FILE_STYLE: Any = {
    "svg.hashsalt": "swarm_consensus",  # the same figure gives the same bytes
    "pdf.fonttype": 42,  # TrueType; publishers refuse Type 3
    "svg.fonttype": "path",  # an SVG file embeds no font, so its text becomes outlines
}


def write_figures(figures: Iterable[ReportFigure], folder: Path, file_format: str) -> list[Path]:
    """Write each figure into a folder under its name, replacing an earlier file, and return the paths.

    Raises `InputError` if the format is unknown or the folder cannot be written, and `SwarmError` if its disk is full.
    """
    if not isinstance(file_format, str) or file_format not in FORMATS:
        raise InputError([f"the format of the figures is {file_format!r}, must be one of {', '.join(FORMATS)}"])
    paths = []
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for figure in figures:
            paths.append(folder / f"{figure.name}.{file_format}")
            with replacing(paths[-1]) as partial:
                _write(figure, partial, file_format)
    except OSError as error:
        if error.errno in (errno.ENOSPC, errno.EDQUOT):
            raise SwarmError(f"the disk of {folder} is full; free space, and write the figures again") from error
        raise InputError(
            [f"{folder}: cannot write the figures: {error.strerror}; it must be a writable folder"]
        ) from None
    return paths


def save_figure(figure: Figure, path: Path, file_format: str, box: Bbox | None = None) -> None:
    """Save a figure, or its part in a `box`, in one of the `FORMATS`, with fonts that publishers accept."""
    import matplotlib as mpl  # noqa: PLC0415 - an on-board install does not have it

    with mpl.rc_context(_FILE_STYLE), warnings.catch_warnings():
        warnings.filterwarnings("ignore", "Glyph .* missing from")
        figure.savefig(path, format=file_format, dpi=_DPI, bbox_inches=box, metadata=_METADATA[file_format])


def _write(shown: ReportFigure, path: Path, file_format: str) -> None:
    from matplotlib.transforms import Bbox  # noqa: PLC0415

    size = (_PAGE, shown.size[1]) if shown.needs_width else (COLUMN, _MAP_HEIGHT if shown.is_map else _HEIGHT)
    with figure_of(shown.plot, *size) as figure:
        for artist in figure.findobj():
            artist.set_gid(None)  # tooltips
        drawn = figure.get_tightbbox()
        box = figure.bbox_inches
        if drawn.x0 < 0.0 or drawn.x1 > box.x1:  # a long label widens the figure, and is not cut off
            box = Bbox.union([box, drawn.padded(_PAD)])
        save_figure(figure, path, file_format, box)
