"""The commands of docs/how-to/field-day.md on real autopilot programs, with the ROS nodes and in real time.

The field is hilly and windy, and needs two batteries per drone. In between, all drones lose their power. The heights
and the overlap are true ones, and the overlap counts only the images that ``geo.txt`` puts in their place.
"""

from __future__ import annotations

import json
import math
import re
import shutil
import time
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import yaml
from PIL import Image

from sitl.arducopter import ArduCopter
from sitl.computers import Computer, OwnClock, Pacer
from sitl.observer import Observer
from sitl.pictures import COVERED, HOME, PADS, SPEED, vehicle
from sitl.programs import FIRST, ORIGIN, Judge, Sitl, degrees
from sitl.windy_survey import CEILING, FIRST_PERCENT, FIRST_S, RESERVE, WIND
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid
from swarm_consensus.vehicles.mavlink.frames import from_origin

PAGE = Path(__file__).resolve().parents[3] / "docs" / "how-to" / "field-day.md"
NAMES = [f"drone_{number}" for number in range(1, len(PADS) + 1)]
BOOT_OFFSETS_S = ((4.2, -2.7, 0.6), (-6.0, 0.4, 3.1))  # of the drones' clocks, for each battery
LAPTOP_OFFSET_S = 5.0
CAMERA_OFFSET_S = -7200.0
AGREE_MS = 25.0
PLACED = 5.0  # m, within which geo.txt must put an image
OFF_S = 20.0
_STATION = "fleet/ground-station"
_CAMERA = {"SensorWidth": 13.2, "SensorHeight": 8.8, "FocalLength": 8.8, "ImageWidth": 5472, "ImageHeight": 3648}
_LANES = {"FrontalOverlap": 75, "SideOverlap": 65, "AdjustedFootprintSide": 21, "AdjustedFootprintFrontal": 10}


def ground(east: float, north: float) -> float:
    """Return the height of the hills, m. The simulators' own ground is level, and the pads are south of them."""
    return max(north, 0.0) * (0.07 + 0.03 * math.sin(east / 40.0))


def plan() -> dict[str, Any]:
    """Return the survey as QGroundControl saves it."""
    camera = _CAMERA | _LANES | {"Landscape": True, "DistanceToSurface": 40, "DistanceMode": 1}
    outline = [degrees(*corner) for corner in ((0, 0), (216, 0), (216, 200), (0, 200))]
    survey = {"complexItemType": "survey", "polygon": outline, "angle": 90}
    survey["TransectStyleComplexItem"] = {"CameraCalc": camera, "Items": []}
    home = [ORIGIN.latitude, ORIGIN.longitude, ORIGIN.altitude]
    mission = {"plannedHomePosition": home, "hoverSpeed": SPEED, "items": [survey]}
    return {"fileType": "Plan", "geoFence": {}, "mission": mission}


def complete(path: Path, kind: type[Sitl]) -> None:
    """Enter into the imported world what the page asks for."""
    world = yaml.safe_load(path.read_text())
    heights = [[round(ground(x, y), 2) for x in range(-50, 280, 10)] for y in range(-70, 260, 10)]
    world |= {
        "bounds_m": [[-50, -70], [266, 250]],
        "terrain": {"south_west_m": [-50, -70], "cell_m": 10, "heights_m": heights},
        "altitude_m": [2, CEILING],
        "radio": {"range_m": 1000},
        "control": {"margin_m": 0.5},
        "vehicles": {"drone": vehicle(kind, SPEED, WIND)},
        "sortie": {"flight_time_s": 900, "airspeed_m_s": 16, "wind_m_s": [0, WIND]},
    }
    for robot, pad in zip(world["robots"], PADS, strict=True):
        robot["position_m"] = list(pad)
    survey = world["tasks"][0]["survey"]
    survey["above_ground_m"] = survey.pop("altitude_m")
    path.write_text(yaml.safe_dump(world, sort_keys=False, default_flow_style=None))


class FieldDay:
    """Call `in_the_office`, `fly` for each set of batteries, and `merge`."""

    def __init__(self, stack: ExitStack, folder: Path, kind: type[Sitl]) -> None:
        self._stack, self._folder, self._kind = stack, folder, kind
        self._refclock, _, self._office, self._site, self._merge = re.findall(r"```\n(.*?)```", PAGE.read_text(), re.S)
        self._programs: list[Sitl] = []
        self._computers: list[Computer] = []
        self._pacer: Pacer | None = None
        clock = OwnClock(folder / "laptop.clock")
        clock.set(LAPTOP_OFFSET_S)
        self._laptop = clock.environment | {"ROS_AUTOMATIC_DISCOVERY_RANGE": "OFF"}  # it has only the radio
        self.judge = Judge(self._programs)
        self._observer = Observer(stack, folder, NAMES, self.judge)
        self._observer.each_step = self._watch
        self._times: list[list[float]] = [[] for _ in NAMES]  # s, of each drone's pictures
        self._worst: dict[str, float] = {}  # in flight

    def _run(self, command: str, where: str = ".") -> None:
        if not self._observer.run(command, where, self._laptop):
            raise TimeoutError(f"{command} failed")

    def in_the_office(self) -> None:
        """Make the folders. The radio is the loopback interface."""
        (self._folder / "field.plan").write_text(json.dumps(plan()))
        for command in self._office.splitlines():
            self._run(command + " interface:=lo" * command.startswith("swarm fleet make"))
            if command.startswith("swarm import"):
                complete(self._folder / "field.yaml", self._kind)

    def _switch_on(self, offsets: tuple[float, ...]) -> None:
        kind, socket = self._kind, re.findall(r"time_socket:=(\S+)", self._office)[0]
        for program in self._programs:
            program.power_on()
        for i in range(len(self._programs), len(NAMES)):
            parameters = {**kind.with_battery, **kind.with_camera, **kind.with_wind(WIND)}
            program = kind(FIRST + i, PADS[i][:2], self._folder / f"autopilot_{i + 1}", parameters, kind is ArduCopter)
            self._stack.callback(program.close)
            self._programs.append(program)
            mission = shutil.copytree(self._folder / "fleet" / NAMES[i], self._folder / NAMES[i])
            self._computers.append(Computer(self._observer, mission, program, self._refclock, socket))
        self._pacer = Pacer([each for each in self._programs if isinstance(each, ArduCopter)])
        self._stack.callback(self._pacer.close)
        for computer, offset in zip(self._computers, offsets, strict=True):
            computer.switch_on(offset)

    def _cut_power(self) -> None:
        assert self._pacer is not None
        self._pacer.close()
        for computer, program in zip(self._computers, self._programs, strict=True):
            computer.cut_power()
            program.power_off()
        self._observer.wait(OFF_S)
        self._observer.values = {name: {} for name in NAMES}

    def _watch(self) -> None:
        offsets = [computer.clock.offset for computer in self._computers]
        for name, program, times in zip(NAMES, self._programs, self._times, strict=False):
            times.extend([time.time()] * (len(program.pictures) - len(times)))
            if program.armed:
                x, y, z = program.position.tolist()
                self._note_worst("highest_m", z - ground(x, y))
                self._note_worst("beyond_tracking_m", float(self._observer.values[name].get("strays_m", 0.0)))
                self._note_worst("clocks_apart_ms", 1e3 * (max(offsets) - min(offsets)))

    def _note_worst(self, name: str, value: float) -> None:
        self._worst[name] = max(self._worst.get(name, value), value)

    def _charge(self) -> float:
        """Return the lowest state of charge that an autopilot reports."""
        return min(float(values["charge"]) for values in self._observer.values.values())

    def fly(self, battery: int) -> None:
        """Switch on, check, arm, wait for the landings, and unplug the drones."""
        observer, judge = self._observer, self.judge
        self._switch_on(BOOT_OFFSETS_S[battery])
        judge.note("ready_s", observer.wait(180, lambda: observer.all_in("ready", "landed"), "not all are ready"))
        for program in self._programs:
            if isinstance(program, ArduCopter):
                program.drain(100.0 if battery else FIRST_PERCENT)
            else:
                program.set(**(program.with_battery if battery else {"SIM_BAT_DRAIN": FIRST_S}))
        preflight, arm = (f"{command} --interface lo" for command in self._site.splitlines())
        for _ in range(5):  # chrony may not have corrected all clocks yet
            if observer.run(preflight, _STATION, self._laptop):
                break
        else:
            raise TimeoutError(f"{preflight} failed")
        judge.ordered = True
        self._run(arm, _STATION)
        observer.wait(90, lambda: observer.all_in("in_swarm"), "not all took off")
        judge.ordered, lowest = False, list[float]()

        def have_landed() -> bool:
            lowest.append(self._charge())
            return judge.landed() and observer.all_in("landed", "preflight")

        judge.note("flight_s", observer.wait(600, have_landed, "not all have landed"))
        judge.note("landing_percent", 100.0 * min(lowest))
        judge.note("from_pad_m", judge.farthest(PADS))
        judge.expect(min(lowest) >= RESERVE, "a drone has landed below its reserve")
        judge.expect(judge.farthest(PADS) < HOME, "not all are at home")
        judge.note("pictures", sum(map(len, self._times)))
        observer.wait(3.0)
        self._cut_power()

    def merge(self) -> None:
        """Copy the records and the memory cards, merge them, and judge the result."""
        for robot, name in enumerate(NAMES):
            shutil.copytree(self._folder / name / "facts" / f"{name}.flights", self._folder / f"records/{name}.flights")
            _write_card(self._folder / "cards" / name, robot, self._times[robot])
        for command in self._merge.splitlines():
            self._run(command)
        lines = [line.split() for line in (self._folder / "field" / "geo.txt").read_text().splitlines()[1:]]
        poses, errors = [], []
        for name, longitude, latitude, *_ in lines:
            with Image.open(self._folder / "field" / "images" / name) as image:
                robot, index = map(int, image.info["comment"].split())
            poses.append(self._programs[robot].pictures[index])
            errors.append(math.dist(poses[-1][:2], from_origin(ORIGIN, float(latitude), float(longitude))))
        scenario = parse((self._folder / "field.yaml").read_text(), "field.yaml")
        area = TaskValidator(scenario).parse(scenario.tasks[0]).area
        assert area is not None
        grid = OverlapGrid(area, scenario)
        grid.replace(poses)
        judge, worst = self.judge, self._worst
        figures = {"images": len(poses), "misplaced_m": max(errors), "overlap_percent": 100.0 * grid.share}
        for name, value in (worst | figures).items():
            judge.note(name, value)
        judge.expect(len(set(poses)) == len(poses) and max(errors) < PLACED, "an image has a wrong position")
        judge.expect(0 < judge.figures["pictures"][0] < 0.9 * len(poses), "one battery has sufficed")
        judge.expect(grid.share >= COVERED, "too little has the requested overlap")
        judge.expect(worst["highest_m"] <= CEILING, "a drone was above the ceiling")
        judge.expect(not worst["beyond_tracking_m"], "a drone has exceeded its tracking error bound")
        judge.expect(worst["clocks_apart_ms"] < AGREE_MS, "the clocks have disagreed in flight")


def _write_card(card: Path, robot: int, times: list[float]) -> None:
    """Write an image for each picture, which names it in a comment. The camera's clock is wrong, and has seconds."""
    card.mkdir(parents=True)
    for index, taken in enumerate(times):
        exif, stamp = Image.Exif(), datetime.fromtimestamp(taken + CAMERA_OFFSET_S * robot, UTC)
        exif.get_ifd(0x8769)[0x9003] = stamp.strftime("%Y:%m:%d %H:%M:%S")
        Image.new("L", (8, 8)).save(card / f"DSC{index + 1:05d}.JPG", exif=exif, comment=f"{robot} {index}")


def field_day(stack: ExitStack, folder: Path, kind: type[Sitl]) -> Judge:
    day = FieldDay(stack, folder, kind)
    try:
        day.in_the_office()
        for battery in range(len(BOOT_OFFSETS_S)):
            day.fly(battery)
        day.merge()
    except TimeoutError as error:
        day.judge.expect(False, str(error))
    return day.judge
