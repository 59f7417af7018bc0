"""Does a policy that was trained in `vector_env` work in `Simulation`? Needs PyTorch.

Ten robots start at random places on one side of three pillars, and each has a goal on the other side. The radio loses
10 % of the frames. A robot earns its progress in metres, and 1 for each second within 0.5 m of its goal, so a slower
policy earns less. PPO trains one network for all robots, for a fixed time.

The policy then runs without noise from 20 starts that it has not seen: in `vector_env`, and through `as_behaviour` in
`Simulation` with kinematic and with rigid-body physics. Returns are computed from the true positions, and contacts by
the verdict. The baseline heads straight for its goal. Exit status 1 below 90 % of the return, or after a contact.
"""

from __future__ import annotations

import argparse
import itertools
import sys
import time
from collections.abc import Callable
from importlib.util import find_spec
from typing import Any

import numpy as np
from _support import store

import swarm_consensus as sc
from swarm_consensus.run.rl.policy import split

AGENTS, WORLDS, HORIZON = 10, 32, 50
REPEAT = 2  # control periods for which an exploring action is held
DISCOUNT, LAMBDA, CLIP = 0.99, 0.95, 0.2
SEEDS = range(10**6, 10**6 + 20)
GOALS = np.array([[5.0 + 2.0 * (k % 2), 2.0 * (k // 2) - 4.0] for k in range(AGENTS)])
RATE = 10


def world(vehicle: str, behaviour: str = "go_to") -> dict[str, Any]:
    pillars = [[[x + u, y + v] for u, v in ((-1, -1), (1, -1), (1, 1), (-1, 1))] for x, y in ((0, -4), (1, 0), (0, 4))]
    spawn = {"polygon_m": [[-9, -6], [-3, -6], [-3, 6], [-9, 6]], "spacing_m": 1.8, "altitude_m": 1.5}
    return {
        "file_version": 1,
        "name": "transfer",
        "bounds_m": [[-10, -8], [10, 8]],
        "obstacles": [{"polygon_m": each, "height_m": 10} for each in pillars],
        "radio": {"range_m": 12, "loss": 0.1, "delay_s": 0.05},
        "control": {"rate_hz": RATE},
        "robots": [{"group": "r", "vehicle": vehicle, "count": AGENTS, "spawn": spawn}],
        "mission": {"behaviour": behaviour, "goals_m": {f"r_{k + 1}": at for k, at in enumerate(GOALS.tolist())}},
        "duration_s": 40,
    }


def earned(previous: np.ndarray, positions: np.ndarray) -> np.ndarray:
    before, after = (np.linalg.norm(each[..., :2] - GOALS, axis=-1) for each in (previous, positions))
    return before - after + (after < 0.5) / RATE


def environment(vehicle: str, worlds: int) -> Any:
    return sc.vector_env(world(vehicle), worlds, reward=lambda step: earned(step.previous, step.positions))


def features(observations: np.ndarray) -> np.ndarray:
    seen = split(observations)
    far = np.linalg.norm(seen.goal, axis=-1, keepdims=True)
    others = np.concatenate((seen.offsets / 3, seen.velocities), axis=-1).reshape(*far.shape[:-1], -1)
    parts = seen.goal / np.maximum(far, 1), far / 10, seen.position / 10, seen.velocity, others, np.exp(-seen.walls)
    return np.concatenate(parts, axis=-1)


def train(vehicle: str, minutes: float) -> Callable[[np.ndarray], np.ndarray]:
    """Return the mean action of the trained network, as a function on numpy arrays."""
    import torch  # noqa: PLC0415 - only for this benchmark

    envs = environment(vehicle, WORLDS)
    torch.manual_seed(0)
    torch.set_num_threads(1)
    seen = torch.from_numpy(features(envs.reset(seed=0)[0]))
    layer, tanh = torch.nn.Linear, torch.nn.Tanh
    actor, critic = (
        torch.nn.Sequential(layer(seen.shape[-1], 64), tanh(), layer(64, 64), tanh(), layer(64, n)) for n in (3, 1)
    )
    log_spread = torch.nn.Parameter(torch.full((3,), -0.7))
    optimiser = torch.optim.Adam([*actor.parameters(), *critic.parameters(), log_spread], 1e-3)
    steps, end = 0, time.monotonic() + 60 * minutes
    while (left := end - time.monotonic()) > 2:
        optimiser.param_groups[0]["lr"], rollout = 1e-3 * left / (60 * minutes), []
        with torch.no_grad():
            for _ in range(HORIZON):
                chosen = torch.distributions.Normal(actor(seen), log_spread.exp())
                action = chosen.sample()
                results = [envs.step(action.numpy()) for _ in range(REPEAT)]
                observations, _, _, truncated, infos = results[-1]
                last = torch.from_numpy(features(infos.get("final_obs", observations)))
                target = 0.05 * torch.from_numpy(sum(each[1] for each in results)).float()
                value = critic(seen)[..., 0]
                surprise = target + DISCOUNT * critic(last)[..., 0] - value
                rollout.append((seen, action, chosen.log_prob(action).sum(-1), value, surprise, bool(truncated[0])))
                seen = torch.from_numpy(features(observations))
        steps += HORIZON * REPEAT * WORLDS * AGENTS
        running = itertools.accumulate(
            reversed(rollout), lambda later, step: step[4] + DISCOUNT * LAMBDA * (not step[5]) * later, initial=0.0
        )
        gains = torch.stack(list(running)[:0:-1]).flatten()
        inputs, actions, chances, values = (torch.stack([step[k] for step in rollout]).flatten(0, 2) for k in range(4))
        for rows in torch.cat([torch.randperm(len(gains)) for _ in range(3)]).split(2000):
            chosen = torch.distributions.Normal(actor(inputs[rows]), log_spread.exp())
            ratio = (chosen.log_prob(actions[rows]).sum(-1) - chances[rows]).exp()
            gain = (gains[rows] - gains[rows].mean()) / (gains[rows].std() + 1e-8)
            loss = -torch.minimum(ratio * gain, ratio.clamp(1 - CLIP, 1 + CLIP) * gain).mean()
            optimiser.zero_grad()
            (loss + (critic(inputs[rows])[:, 0] - values[rows] - gains[rows]).square().mean()).backward()
            optimiser.step()
    print(f"trained for {minutes:g} min on one core: {steps:,} agent steps")
    a, b, c, d, e, f = (each.detach().numpy() for each in actor.parameters())
    return lambda observations: np.tanh(np.tanh(features(observations) @ a.T + b) @ c.T + d) @ e.T + f


def vector_return(vehicle: str, policy: Callable[[np.ndarray], np.ndarray]) -> float:
    envs, total = environment(vehicle, len(SEEDS)), 0.0
    observations, _ = envs.reset(seed=SEEDS)
    for _ in range(envs.episode_steps):
        observations, rewards, *_ = envs.step(policy(observations))
        total += rewards.mean()
    return total


def simulated(vehicle: str, physics: Any, seed: int) -> tuple[float, int]:
    """Return the return per robot and the contacts of one run of the behaviour ``learned``."""
    with sc.Simulation(world(vehicle, "learned"), physics=physics, seed=seed) as sim:
        positions, total = sim.reset().positions, 0.0
        while not sim.done:
            previous, positions = positions, sim.step().positions
            total += earned(previous, positions).mean()
        return total, sim.verdict().metrics["contacts"]


def main() -> None:
    """Train, and print the returns."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--vehicle", default="crazyflie")
    parser.add_argument("--minutes", type=float, default=5.0)
    options = parser.parse_args()
    if not (find_spec("torch") and find_spec("gymnasium")):
        print("This benchmark needs PyTorch and the extra rl: pip install torch '.[rl]'")
        return
    policy = train(options.vehicle, options.minutes)
    sc.behaviour("learned")(sc.as_behaviour(policy))
    trained, baseline = (vector_return(options.vehicle, each) for each in (policy, lambda seen: split(seen).goal))
    print(f"vector_env: return {trained:.1f}; the baseline has {baseline:.1f}")
    print("Simulation:")
    held = True
    rows = [{"Policy": "straight to the goal", "Runs in": "vector_env", "Return": f"{baseline:.1f}"}]
    rows.append({"Policy": "trained", "Runs in": "vector_env", "Return": f"{trained:.1f}"})
    for physics in ("kinematic", "pybullet") if find_spec("pybullet") else ("kinematic",):
        returns, contacts = np.array([simulated(options.vehicle, physics, seed) for seed in SEEDS]).T
        print(f"{physics}: {returns.mean():.1f} ({returns.mean() / trained:.0%}), {contacts.sum():.0f} contacts")
        held &= returns.mean() >= 0.9 * trained and not contacts.any()
        outcome = {"Return": f"{100 * returns.mean() / trained:.0f} % of that", "Contacts": f"{contacts.sum():.0f}"}
        rows.append({"Policy": "trained", "Runs in": f"Simulation, {physics}"} | outcome)
    store(*rows)
    sys.exit(not held)


if __name__ == "__main__":
    main()
