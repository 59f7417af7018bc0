"""The drones of an imported survey: their vehicle, and the room that they need at its speed."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import msgspec
import shapely

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import ControlSection, Radio, Scenario, Vehicle
from swarm_consensus.scenario.maps.outlines import FieldOutline
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import separation, start_gap

VEHICLE, SPEED = "copter_450", 3.0  # the preset, and its speed, m/s
FASTEST = 12.0  # m/s, up to which drones turn cleanly between lanes


@dataclass(frozen=True, slots=True)
class Drones:
    """Multirotors with a top speed of at least `SPEED`."""

    speed: float  # m/s

    @classmethod
    def of(cls, fields: Sequence[FieldOutline]) -> Drones:
        """Return drones for the fastest of some surveys."""
        return cls(min(max(SPEED, *(field.settings.get("speed_m_s", SPEED) for field in fields)), FASTEST))

    @property
    def vehicle(self) -> dict[str, Any]:
        """The entry of ``vehicles``. Without ``like``, its tracking error bound follows from its speed."""
        return {"kind": "multirotor", **({"speed_m_s": self.speed} if self.speed > SPEED else {"like": VEHICLE})}

    @property
    def model(self) -> VehicleModel:
        vehicles = {"drone": msgspec.convert(self.vehicle, Vehicle)}
        world = Scenario(
            file_version=1, name="", bounds_m=[], radio=Radio(range_m=1.0), robots=[], duration_s=1.0, vehicles=vehicles
        )
        return model_of(world, "drone")

    @property
    def control(self) -> dict[str, Any]:
        """The section ``control``, if the default margin is less than half a tick's travel; otherwise nothing."""
        margin = math.ceil(50.0 * self.speed / ControlSection().rate_hz + 1e-6) / 100.0
        return {"control": {"margin_m": margin}} if margin > ControlSection().margin_m else {}

    @property
    def spacing(self) -> float:
        """The distance between drones on the ground, m."""
        return float(math.ceil(separation(self.model, self.model) + 2.0))

    @property
    def half_pad(self) -> float:
        """Half the side of the square in which they start, m."""
        return 1.25 * self.spacing

    @property
    def pad_room(self) -> float:
        """The free radius that this square needs, m."""
        return self.half_pad * math.sqrt(2.0) + max(start_gap(self.model), 1.0)

    def turn_room(self, swath: float) -> float:
        """Return the distance beyond the end of a lane, m, that a turn and the run-in to the next lane need."""
        model = self.model
        radius = min(0.5 * swath, self.speed**2 / model.braking)  # a turn uses about half of the deceleration
        return radius + model.stopping(math.sqrt(model.braking * radius)) + start_gap(model)

    def fitted(self, area: shapely.Polygon, notes: list[str]) -> Drones:
        """Return these drones, or slower ones if only those have room to take off in a free area."""
        drones = self
        while drones.speed > SPEED and area.buffer(-drones.pad_room).is_empty:
            drones = Drones(max(math.ceil(drones.speed) - 1.0, SPEED))
        if drones != self:
            needed = f"they need a free area {2.0 * self.pad_room:.0f} m wide to take off"
            notes.append(f"the drones fly at up to {drones.speed:g} m/s, because at {self.speed:g} m/s {needed}")
        return drones
