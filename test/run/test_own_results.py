"""The results of another process are replaced only on request."""

import pytest
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.run import own_results
from swarm_consensus.run.sweep_figure import SweepFigure


@pytest.mark.slow
def test_save_keeps_an_earlier_run_and_replaces_it_on_request_with_its_figures(tmp_path, monkeypatch):
    simulation = sc.Simulation(small_world(duration_s=0.2))
    simulation.run()
    simulation.save(tmp_path)
    (tmp_path / "figures").mkdir()
    (tmp_path / "figures" / "paths.svg").touch()
    monkeypatch.setattr(own_results, "_written", set())  # as in the next process
    before = {path: path.stat().st_mtime_ns for path in tmp_path.rglob("*")}
    with pytest.raises(sc.InputError, match="not empty; name another one, or pass overwrite=True"):
        simulation.save(tmp_path)
    assert {path: path.stat().st_mtime_ns for path in tmp_path.rglob("*")} == before
    simulation.save(tmp_path, overwrite=True)
    assert not any((tmp_path / "figures").iterdir())


@pytest.mark.slow
def test_figures_of_another_process_are_kept(tmp_path):
    simulation = sc.Simulation(small_world(duration_s=0.2))
    simulation.run()
    (earlier := tmp_path / "paths.svg").write_text("yesterday's")
    with pytest.raises(sc.InputError, match=r"paths.svg: exists; name another folder, or pass overwrite=True"):
        simulation.save_figures(tmp_path, "svg")
    assert list(tmp_path.iterdir()) == [earlier]
    assert earlier in simulation.save_figures(tmp_path, "svg", overwrite=True)
    assert own_results.may_replace(earlier, None)


def test_sweep_refuses_to_draw_over_an_earlier_figure_before_it_runs(tmp_path):
    (path := tmp_path / "rates.pdf").touch()
    with pytest.raises(sc.InputError, match="exists; name a new file"):
        SweepFigure(path, [{}], None, None)
