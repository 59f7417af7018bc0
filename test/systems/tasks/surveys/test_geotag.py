"""The files of a run's pictures, and matching a drone's images to them."""

import csv
import math
import shutil

import numpy as np
import pytest
from experiments import memory_cards
from experiments.memory_cards import Card, Shot, copied, judged, run_command, write
from PIL import Image
from small_world import small_world

from swarm_consensus.cli import main
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.systems.tasks.surveys.geotagging.picture_files import picture_files
from swarm_consensus.utilities.geodesy import GeoPlace, from_origin

ORIGIN = {"latitude_deg": 47.0, "longitude_deg": 8.0, "altitude_m": 400.0}
TIMES = [100.0 + 1.25 * k + 9.3 * (k // 7) for k in range(18)]  # three lanes, and the turns between them


@pytest.fixture
def run(tmp_path):
    rows = [(0, 1, k, time, 300.0 * k, -200.0, 40.0, 0.0) for k, time in enumerate(TIMES)]
    series = {"picture_rows": np.array(rows), "picture_tasks": np.array(["=1+1"]), "names": np.array(["a", "b"])}
    for name, text in picture_files(resolve(Options(small_world(origin=ORIGIN))), series).items():
        (tmp_path / name).write_text(text)
    (tmp_path / "card").mkdir()
    return tmp_path


def shoot(run, index, time=None):
    """Write an image whose width is 1 more than its index. The camera's clock is hours off, and has whole seconds."""
    exif = Image.Exif()
    if time is not None:
        minute, second = divmod(int(time + 0.4), 60)
        exif.get_ifd(0x8769)[0x9003] = f"2020:01:01 05:{minute:02d}:{second:02d}"
    Image.new("RGB", (index + 1, 1)).save(run / "card" / f"DSC{index:04d}.JPG", exif=exif)


def matched(run):
    return {path.name: Image.open(path).width - 1 for path in (run / "images").iterdir()}


def test_both_files_give_each_picture_its_place_and_keep_a_task_name_as_text(run):
    system, *lines = (run / "geo.txt").read_text().splitlines()
    name, longitude, latitude, altitude = lines[-1].split()
    assert (system, name, altitude) == ("EPSG:4326", "b_00018.jpg", "440.000")
    assert from_origin(GeoPlace(47.0, 8.0, 400.0), float(latitude), float(longitude)) == pytest.approx(
        (5100, -200), abs=0.01
    )
    *_, row = csv.DictReader((run / "pictures.csv").read_text().splitlines())
    assert (row["task"], row["robot"], row["number"], row["latitude"]) == ("'=1+1", "b", "17", latitude)


def test_images_are_matched_by_their_intervals_despite_a_test_shot_and_a_missing_one(run):
    shoot(run, 0, 20.0)
    for k, time in enumerate(TIMES):
        if k != 9:
            shoot(run, k + 1, time)
    assert main(["geotag", str(run), "b", str(run / "card")]) == 0
    assert matched(run) == {f"b_{k + 1:05d}.jpg": k + 1 for k in range(18) if k != 9}


def test_an_option_may_stand_between_the_drone_and_its_folder(run):
    for k, time in enumerate(TIMES):
        shoot(run, k, time)
    assert main(["geotag", str(run), "b", "--known", "DSC0000.JPG=1", str(run / "card")]) == 0


def test_one_call_takes_the_cards_of_all_drones_and_names_the_one_without(run, capsys):
    for k, time in enumerate(TIMES):
        shoot(run, k, time)
    table = (run / "pictures.csv").read_text()
    (run / "pictures.csv").write_text(table + table.partition("\n")[2].replace(",b,", ",a,"))
    assert main(["geotag", str(run), "all", str(run)]) == 2
    assert "has no folder of a drone" in capsys.readouterr().err
    (run / "card").rename(run / "b")
    assert main(["geotag", str(run), "all", str(run), "--known", "b/DSC0000.JPG=1"]) == 2
    assert f"{run / 'a'}: has no JPEG files" in capsys.readouterr().err
    assert len(matched(run)) == 18
    shutil.copytree(run / "b", run / "a" / "first_card")
    assert main(["geotag", str(run), "all", str(run)]) == 0
    assert matched(run) == {f"{robot}_{k + 1:05d}.jpg": k for robot in "ab" for k in range(18)}


def test_images_without_a_time_are_matched_only_on_request_and_if_their_number_is_right(run, capsys):
    for k in range(17):
        shoot(run, k)
    assert main(["geotag", str(run), "b", str(run / "card"), "--guess"]) == 2
    assert "has 17 images for the 18 pictures of b" in capsys.readouterr().err
    shoot(run, 17)
    assert main(["geotag", str(run), "b", str(run / "card")]) == 2
    assert "--guess places" in capsys.readouterr().err
    assert not (run / "images").exists()
    assert main(["geotag", str(run), "b", str(run / "card"), "--guess"]) == 0
    assert matched(run) == {f"b_{k + 1:05d}.jpg": k for k in range(18)}
    assert "18 of them by a guess" in capsys.readouterr().out


def lanes(start, interval=2.3, turns=(9.4, 10.1, 12.8), pictures=14):
    starts = start + np.cumsum([0.0, *turns]) + (pictures - 1) * interval * np.arange(len(turns) + 1)
    return (starts[:, None] + interval * np.arange(pictures)).ravel().tolist()


def card_of(times, exposures, digits=lambda time: "", first=1):
    """`exposures` has each image's time by the camera's clock, and its picture or None. File numbers wrap."""
    shots = [
        Shot(f"DSC{(first + k - 1) % 9999 + 1:05d}.JPG", (10**9 + math.floor(time), digits(time)), picture)
        for k, (time, picture) in enumerate(exposures)
    ]
    return Card("field", times, sorted(shots, key=lambda shot: shot.name))


def exposed(times, offset=0.4, first=0):
    return [(time + offset, first + k) for k, time in enumerate(times)]


def errors(card):
    """Return how many images get a wrong position, and how many get none."""
    found = judged(card, memory_cards.matched(card))
    return found.wrong, found.unplaced


CORRIDOR = [100.0 + 2.5 * k for k in range(40)]
FIELD = lanes(100.0)
# Cards with triggers about 1 s apart or less, or with a repetition of a flight that is short or mostly missing.
# In the last two, test shots fit a flight of two pictures, and each flight fits the images of an earlier one.
HARD = (104, 158, 323, 642, 848, 1460, 6442, 6978, 101587, 500578, 500706)
# Two short flights in which a step back resembles a wrap of the file numbers, and a step that splits a flight.
HARD_STEPS = (1877, 2371, 4880)


@pytest.mark.parametrize(
    "times", [[5.0], [5.0, 7.0], [5.0, 7.0, 900.0], CORRIDOR, lanes(100.0, 1.0), lanes(100.0, 0.4)]
)
def test_card_with_exactly_the_pictures_is_matched_completely(times):
    assert errors(card_of(times, exposed(times), first=9980)) == (0, 0)


def test_corridor_that_fits_when_shifted_is_refused_until_a_pair_is_stated(tmp_path):
    card = card_of(CORRIDOR, [(10.0, None), *exposed(CORRIDOR[:-1])])
    write(card, tmp_path)
    status, said = run_command(tmp_path)
    assert (status, copied(tmp_path)) == (2, {})
    assert "both fit" in said
    assert "left out (39), the flight's clock offset is uncertain: DSC00002.JPG to DSC00040.JPG" in said
    status, said = run_command(tmp_path, "--known", "DSC00002.JPG=1")
    assert (status, copied(tmp_path)) == (0, {k + 1: k for k in range(39)})
    assert "39 matched; clock offset +1000000000." in said
    assert "left out (1), no picture at that time: DSC00001.JPG" in said


@pytest.mark.parametrize(
    ("known", "words"),
    [
        ("DSC00001.JPG", "a picture from 1 to 56"),
        ("DSC00001.JPG=57", "a picture from 1 to 56"),
        ("DSC0001.JPG=1", "0 images have that name"),
        ("DSC00001.JPG=9", "the times of the other images do not fit"),
    ],
)
def test_stated_pair_that_cannot_be_right_is_refused(tmp_path, known, words):
    write(card_of(FIELD, exposed(FIELD)), tmp_path)
    status, said = run_command(tmp_path, "--known", known)
    assert (status, copied(tmp_path)) == (2, {})
    assert words in said


@pytest.mark.parametrize(
    "digits",
    [
        lambda _: "",
        lambda _: "00",
        lambda time: f"{int(100 * (time % 1)):02d}",
        lambda time: str(int(1000 * (time % 1))),  # without leading zeros
        lambda time: f"{int(time**3) % 100:02d}",  # from another counter
    ],
)
def test_each_flight_has_its_own_clock_whatever_the_fractions_are(digits):
    later = lanes(86_400.0, turns=(11.0, 8.2))
    exposures = [(20.0, None), *exposed(FIELD), *exposed(later, 2.7, len(FIELD))[:-1]]  # ahead by one more interval
    assert errors(card_of(FIELD + later, exposures, digits)) == (0, 0)


def test_clock_that_drifts_by_half_an_interval_during_a_flight_is_followed():
    times = lanes(0.0, turns=[9.0 + 0.7 * k for k in range(9)], pictures=100)
    exposures = [(time * 1.0005, k) for k, time in enumerate(times) if k != 500]
    assert errors(card_of(times, exposures, lambda time: f"{int(100 * (time % 1)):02d}")) == (0, 0)


def test_images_on_one_side_of_a_step_of_the_clock_are_left_out():
    times = lanes(100.0, turns=(9.4, 10.1, 12.8, 8.0, 11.0, 9.0))
    exposures = exposed(times[:56]) + exposed(times[56:], 0.4 + 2.3, 56)
    assert errors(card_of(times, exposures)) == (0, len(times) - 56)


def test_images_of_the_last_lane_are_left_out_if_the_clock_gains_one_interval_in_it():
    exposures = exposed(FIELD[:48]) + exposed(FIELD[48:], 0.4 + 2.3, 48)
    wrong, unplaced = errors(card_of(FIELD, exposures))
    assert wrong == 0
    assert 8 <= unplaced <= 14  # those after the step, and at most their lane


@pytest.mark.parametrize("digits", [lambda _: "", lambda time: f"{int(100 * (time % 1)):02d}"], ids=["whole", "cents"])
@pytest.mark.parametrize("intervals", [-3, -2, -1, 1, 2, 3])
def test_no_step_of_the_clock_by_whole_intervals_gives_an_image_a_wrong_position(intervals, digits):
    for first in (5, 30, 47):  # in the first lane, in the middle, and in the last lane
        exposures = exposed(FIELD[:first]) + exposed(FIELD[first:], 0.4 + 2.3 * intervals, first)
        assert errors(card_of(FIELD, exposures, digits))[0] == 0, first


def test_end_of_a_flight_after_a_step_of_the_clock_is_not_taken_for_its_beginning():
    times = lanes(100.0, 3.55, turns=(15.3, 15.9, 15.1, 15.6, 15.2, 15.8), pictures=11)
    for first in (26, 33, 37, 41):
        assert errors(card_of(times, exposed(times[:first]) + exposed(times[first:], 6.3, first)))[0] == 0, first


@pytest.mark.parametrize("intervals", [-10, -4, -2, -1, 1, 2, 4])
@pytest.mark.parametrize("pictures", [6, 10, 12])
def test_step_of_the_clock_in_a_short_flight_gives_no_wrong_position(pictures, intervals):
    times = CORRIDOR[:pictures]
    for first in (1, pictures // 2, pictures - 1):
        exposures = exposed(times[:first]) + exposed(times[first:], 0.4 + 2.5 * intervals, first)
        assert errors(card_of(times, exposures))[0] == 0, first


@pytest.mark.parametrize("intervals", [-5, -2, 1, 2, 5])
def test_step_of_the_clock_at_a_missing_file_gives_no_wrong_position(intervals):
    exposures = exposed(FIELD[:47]) + exposed(FIELD[48:], 0.4 + 2.3 * intervals, 48)
    assert errors(card_of(FIELD, exposures))[0] == 0


def test_step_back_by_one_interval_at_a_missing_file_gives_the_card_that_lacks_its_last_file():
    """No matcher can tell these cards apart, which is the limit that the specification states."""
    stepped = card_of(FIELD, exposed(FIELD[:47], 0.45) + exposed(FIELD[48:], 0.45 - 2.3, 48))
    ordinary = card_of(FIELD, exposed(FIELD[:-1], 0.45))
    assert [shot.stamp for shot in stepped.shots] == [shot.stamp for shot in ordinary.shots]
    assert errors(ordinary) == (0, 0)


def test_second_half_of_a_flight_is_not_taken_for_the_first_after_a_step_of_over_a_minute():
    times = lanes(100.0, 4.1, turns=(9.6, 9.8, 9.4), pictures=20)
    assert errors(card_of(times, exposed(times[:39]) + exposed(times[39:], 62.0, 39)))[0] == 0


@pytest.mark.parametrize(
    "seeds",
    [HARD_STEPS, pytest.param(range(40), marks=pytest.mark.slow), pytest.param(range(2000), marks=pytest.mark.release)],
)
def test_no_generated_step_that_the_times_can_reveal_gives_a_wrong_position(seeds):
    generated = {seed: memory_cards.stepped(seed) for seed in seeds}
    cards = {seed: card for seed, (card, is_hidden) in generated.items() if not is_hidden}
    assert len(cards) > 0.8 * len(seeds)
    assert not [seed for seed, card in cards.items() if errors(card)[0]]


def test_repetition_of_the_flight_does_not_win_by_having_no_missing_files():
    own = [each for each in exposed(FIELD, 90_000.4) if each[1] % 9]
    assert errors(card_of(FIELD, [(time, None) for time in FIELD] + own)) == (0, len(own))


def test_another_flight_on_the_card_gets_no_position_with_or_without_the_own():
    other = [(time, None) for time in lanes(-9000.0, turns=(7.0, 15.2, 8.1), pictures=17)]
    assert errors(card_of(FIELD, other + exposed(FIELD))) == (0, 0)
    assert errors(card_of(FIELD, other)) == (0, 0)


def test_image_that_shares_its_second_with_a_missing_one_is_left_out():
    times = lanes(100.0, 0.5)
    exposures = [each for each in exposed(times, 0.25) if each[1] != 7]  # the pictures 6 and 7 are in second 103
    card = card_of(times, exposures)
    assert set(range(len(times))) - set(memory_cards.matched(card).values()) >= {6, 7}
    assert errors(card)[0] == 0


def test_damaged_file_and_second_copy_harm_no_other_image(tmp_path):
    write(card_of(FIELD, exposed(FIELD[:-1])), tmp_path)
    folder = tmp_path / "card"
    (folder / "DSC00007.JPG").write_bytes(b"\xff\xd8\xff\xe1\x00")
    (folder / "backup").mkdir()
    (folder / "backup" / "DSC00009.JPG").write_bytes((folder / "DSC00009.JPG").read_bytes())
    status, said = run_command(tmp_path)
    assert (status, copied(tmp_path)) == (1, {k: k for k in range(55) if k != 6})
    assert "left out (1), no time in the EXIF data: DSC00007.JPG" in said


def test_guess_follows_file_numbers_that_wrap(tmp_path):
    card = card_of(FIELD, exposed(FIELD), first=9990)
    card = Card("field", FIELD, [Shot(shot.name, None, shot.picture) for shot in card.shots])
    write(card, tmp_path)
    assert "by a guess" in run_command(tmp_path, "--guess")[1]
    assert judged(card, copied(tmp_path)).wrong == 0


@pytest.mark.parametrize(
    ("times", "words"), [([1.0, math.nan], "time_s is nan"), ([1e6 * k for k in range(300)], "show 300 flights")]
)
def test_table_with_impossible_times_is_refused(tmp_path, times, words):
    write(card_of(times, exposed([1.0, 3.0])), tmp_path)
    status, said = run_command(tmp_path)
    assert status == 2
    assert words in said


@pytest.mark.parametrize(
    "seeds", [pytest.param(HARD, marks=pytest.mark.slow), pytest.param(range(1000), marks=pytest.mark.release)]
)
def test_no_image_of_a_generated_card_gets_a_wrong_position(seeds):
    outcomes = {seed: memory_cards.outcome(seed) for seed in seeds}
    assert not {seed: each for seed, each in outcomes.items() if each.wrong}
    # The benchmark has the target for this share. The bound only rules out a matcher that is safe by refusing.
    assert sum(each.unplaced for each in outcomes.values()) < 0.5 * sum(each.own for each in outcomes.values())
