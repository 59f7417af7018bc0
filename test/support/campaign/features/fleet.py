"""Features that choose the vehicles. Each changes a list of presets, at first all `rover`, or drones over terrain."""

from campaign.feature import feature
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario.models import models_of


@feature(lambda case: len(case.scenario.robots) >= 8, robots=8)
def eight_robots(vehicles, rng):
    """The declaration sets the number."""


@feature(lambda case: any(model.dims == 3 for model in models_of(case.scenario)))
def drones(vehicles, rng):
    for index in rng.sample(range(len(vehicles)), rng.randint(1, len(vehicles))):
        vehicles[index] = "multirotor"


@feature(lambda case: any(model.trails for model in models_of(case.scenario)))
def inertia(vehicles, rng):
    real = {
        "rover": rng.choice(["turtlebot", "jackal", "jackal"]),
        "multirotor": rng.choice(["crazyflie", "crazyflie", "copter_450"]),
    }
    vehicles[:] = [real[each] for each in vehicles]


@feature(lambda case: len({model.radius for model in models_of(case.scenario)}) > 1)
def mixed_sizes(vehicles, rng):
    others = {"rover": ["turtlebot", "jackal", "outdoor_rover"], "multirotor": ["crazyflie", "copter_450"]}
    index = rng.randrange(len(vehicles))
    vehicles[index] = rng.choice(others[presets()[vehicles[index]].kind])
