"""The judge accepts the verdict that clients have seen, and no other. A failure shrinks, and its script can be read."""

import itertools
import time
import unittest
from dataclasses import replace
from unittest.mock import Mock, patch

from clients import Clients
from judge import (
    Answer,
    Evidence,
    Sample,
    condition_faults,
    data_faults,
    drain_faults,
    faults,
    link_faults,
    offline_faults,
    reboot_faults,
    stall_faults,
    with_failovers,
)
from menu import draw, draw_short
from script import AT_EDGE_SITE, Cluster, Cut, Reboot, Scale, Script, Service, SiteCut, Stall
from shrink import is_playable, shrink

VERDICTS = ("serves", "moves", "fails-over", "starts-empty", "stops")
CUT, END = 100, 130
WEB, DATABASE = Service("app"), Service("app", data="volume")
AUTOMATIC = replace(DATABASE, standby="auto")
JOB = Service("app", job="short")
# h1 loses its power. A container's name begins with its host.
OLD = Answer("app", "h1-old", 50, "none", ("first", "second"))
SURVIVOR = Answer("app", "h2-old", 50, "none", ("other",))
NEW = Answer("app", "h2-new", 110, "none", ("new",))
RESTORED = replace(NEW, rows=OLD.rows)
SHORT_SEED = """\
cluster hosts=3 manager_only=True
service name=db1 data=volume standby=auto
service name=web2 image=built reserves_mib=600 depends_on=db1
service name=cache3 data=cache
service name=web4 replicas=2
service name=files5 data=path standby=manual
service name=web6 replicas=2 image=built
cut target=db1"""


def seen(service: Service, *spans: tuple[int, int, Answer | None], host: str = "h2") -> Evidence:
    """Each span has one sample for each second from its first to before its last."""
    samples = [Sample(time, host, answer) for first, last, answer in spans for time in range(first, last)]
    hosts = {answer.container: answer.container[:2] for _, _, answer in spans if answer}
    return Evidence(service, "h1", CUT, END, samples, hosts)


def replaced(service: Service, old: Answer, new: Answer | None) -> Evidence:
    return seen(service, (90, CUT, old), (CUT, 110, None), (110, END, new))


def effect(evidence: Evidence, verdict: str, **keys: object) -> dict[str, object]:
    kind = "job" if evidence.service.job else "service"
    cause = {"cause": "data"} if verdict in ("starts-empty", "stops") else {}
    name = f"shop_{evidence.service.name}"
    return {"kind": kind, "name": name, "verdict": verdict, "writesAtStake": "20s"} | cause | keys


def accepted(evidence: Evidence, **keys: object) -> list[str]:
    return [v for v in VERDICTS if not faults([effect(evidence, v, **keys)], int(v == "stops"), [evidence])]


class JudgeTest(unittest.TestCase):
    def test_a_shared_path_keeps_every_row(self) -> None:
        shared = Service("app", data="shared")
        self.assertEqual(accepted(replaced(shared, OLD, RESTORED)), ["moves"])
        self.assertEqual(accepted(replaced(replace(shared, standby="auto"), OLD, RESTORED)), ["fails-over"])
        self.assertEqual(accepted(replaced(shared, OLD, replace(NEW, rows=("first",)))), [])

    def test_each_outcome_of_a_service_has_one_verdict(self) -> None:
        self.assertEqual(accepted(seen(WEB, (90, END, SURVIVOR))), ["serves"])
        self.assertEqual(accepted(replaced(WEB, OLD, NEW)), ["moves"])
        self.assertEqual(accepted(replaced(DATABASE, OLD, replace(NEW, rows=OLD.rows))), ["fails-over"])
        self.assertEqual(accepted(replaced(DATABASE, OLD, NEW)), ["starts-empty"])
        self.assertEqual(accepted(replaced(WEB, OLD, None)), ["stops"])

    def test_an_edge_site_has_to_return_with_its_containers(self) -> None:
        till = replace(WEB, constraint=AT_EDGE_SITE)
        counts = [len(offline_faults([replaced(till, SURVIVOR, after)])) for after in (SURVIVOR, NEW, None)]
        self.assertEqual(counts, [0, 1, 1])

    def test_a_survivor_that_stops_later_has_stopped(self) -> None:
        self.assertEqual(accepted(seen(WEB, (90, 112, SURVIVOR), (112, END, None))), ["stops"])

    def test_no_verdict_allows_a_survivor_to_pause_or_to_restart(self) -> None:
        self.assertEqual(accepted(replaced(WEB, SURVIVOR, SURVIVOR)), [])
        self.assertEqual(accepted(replaced(WEB, SURVIVOR, NEW)), [])

    def test_no_verdict_allows_a_port_that_stays_closed_on_one_host(self) -> None:
        evidence = seen(WEB, (90, END, SURVIVOR))
        evidence.samples += seen(WEB, (CUT, END, None), host="h3").samples
        self.assertEqual(accepted(evidence), [])

    def test_no_verdict_allows_a_start_without_the_files_of_a_path(self) -> None:
        self.assertEqual(accepted(replaced(replace(WEB, reads_path=True), OLD, NEW)), [])

    def test_a_failover_may_lose_only_the_writes_at_stake_and_those_during_a_copy(self) -> None:
        evidence = replaced(DATABASE, OLD, replace(NEW, rows=("first",)))
        self.assertEqual(accepted(evidence, writesAtStake="9s"), ["fails-over"])
        self.assertEqual(accepted(evidence, writesAtStake="7s"), [])

    def test_a_job_needs_a_run_that_starts_after_the_cut(self) -> None:
        self.assertEqual(accepted(replaced(JOB, OLD, NEW)), ["serves"])
        self.assertEqual(accepted(seen(JOB, (90, END, SURVIVOR))), ["stops"])
        self.assertEqual(accepted(replaced(replace(JOB, data="volume"), OLD, NEW)), ["starts-empty"])

    def test_a_stopped_dependency_has_to_be_named(self) -> None:
        stopped = replaced(DATABASE, OLD, None)
        web = seen(Service("web", depends_on="app"), (90, END, SURVIVOR))
        for awaits, is_right in ((["shop_app"], True), ([], False)):
            effects = [effect(stopped, "stops"), effect(web, "serves", awaits=awaits)]
            self.assertEqual(not faults(effects, 1, [stopped, web]), is_right)

    def test_a_forecast_needs_its_effect_its_cause_and_its_exit_status(self) -> None:
        stopped = replaced(WEB, OLD, None)
        self.assertTrue(faults([], 0, [stopped]))
        self.assertTrue(faults([effect(stopped, "stops", cause="")], 1, [stopped]))
        self.assertTrue(faults([effect(stopped, "stops")], 0, [stopped]))


class FullNodeTest(unittest.TestCase):
    """The database fails over to h2, where the service ran."""

    SMALL, LARGE = replace(WEB, reserves_mib=300), replace(AUTOMATIC, name="db", reserves_mib=600)
    ELSEWHERE = replace(NEW, container="h3-new")

    def beside(self, service: Service, new: Answer | None, database: Evidence | None = None) -> Evidence:
        return with_failovers([replaced(service, SURVIVOR, new), database or replaced(self.LARGE, OLD, RESTORED)])[0]

    def test_a_service_that_makes_way_moves(self) -> None:
        self.assertEqual(accepted(self.beside(self.SMALL, self.ELSEWHERE)), ["moves"])
        self.assertEqual(accepted(self.beside(self.SMALL, None)), ["stops"])
        self.assertEqual(accepted(self.beside(self.SMALL, NEW)), [])

    def test_it_has_to_free_memory_and_leave_nothing_behind(self) -> None:
        for service in (WEB, replace(self.SMALL, data="cache"), replace(self.SMALL, host_port=True)):
            self.assertEqual(accepted(self.beside(service, self.ELSEWHERE)), [], service)

    def test_it_makes_way_only_for_a_failover_that_needs_room_on_its_host(self) -> None:
        for database in (
            replaced(self.LARGE, OLD, None),
            replaced(self.LARGE, OLD, replace(RESTORED, container="h4-new")),
            replaced(replace(self.LARGE, reserves_mib=0), OLD, RESTORED),
            seen(self.LARGE, (90, END, SURVIVOR)),
        ):
            self.assertEqual(accepted(self.beside(self.SMALL, self.ELSEWHERE, database)), [])

    def test_it_may_make_way_after_a_stall_too(self) -> None:
        self.assertEqual(stall_faults([], [self.beside(self.SMALL, self.ELSEWHERE)]), [])


class SiteCutTest(unittest.TestCase):
    def accepted(self, service: Service, old: Answer, new: Answer | None) -> list[str]:
        return accepted(replace(replaced(service, old, new), is_site_cut=True))

    def test_a_service_without_data_has_to_answer_again(self) -> None:
        self.assertEqual(self.accepted(WEB, SURVIVOR, NEW), ["serves", "moves"])
        self.assertEqual(self.accepted(WEB, SURVIVOR, None), ["stops"])

    def test_data_on_a_host_that_boots_is_whole(self) -> None:
        self.assertEqual(self.accepted(DATABASE, SURVIVOR, replace(NEW, rows=SURVIVOR.rows)), ["serves"])
        self.assertEqual(self.accepted(DATABASE, SURVIVOR, NEW), [])

    def test_data_on_the_host_that_stays_off_is_judged_as_after_a_cut(self) -> None:
        self.assertEqual(self.accepted(AUTOMATIC, OLD, RESTORED), ["fails-over"])
        self.assertEqual(self.accepted(AUTOMATIC, OLD, NEW), ["starts-empty"])
        self.assertEqual(self.accepted(AUTOMATIC, OLD, None), ["stops"])


class StallTest(unittest.TestCase):
    def accepted(self, evidence: Evidence, **keys: object) -> list[str]:
        return [v for v in VERDICTS if not stall_faults([effect(evidence, v, **keys)], [evidence])]

    def test_a_volume_on_the_disk_has_the_verdict_of_a_loss(self) -> None:
        self.assertEqual(self.accepted(replaced(AUTOMATIC, OLD, RESTORED)), ["fails-over"])
        self.assertEqual(self.accepted(replaced(AUTOMATIC, OLD, None)), ["stops"])
        self.assertEqual(self.accepted(replaced(AUTOMATIC, OLD, replace(NEW, rows=("first",))), writesAtStake="7s"), [])

    def test_a_verdict_that_needs_a_silent_host_is_not_judged(self) -> None:
        self.assertIn("stops", self.accepted(replaced(AUTOMATIC, OLD, RESTORED), cause="quorum"))

    def test_all_else_goes_on_whatever_the_forecast_says(self) -> None:
        for service, old in ((WEB, OLD), (replace(WEB, data="absolute"), OLD), (AUTOMATIC, SURVIVOR)):
            self.assertEqual(self.accepted(seen(service, (90, END, old))), list(VERDICTS))
            self.assertEqual(self.accepted(replaced(service, old, NEW)), [])
            self.assertEqual(self.accepted(replaced(service, old, None)), [])

    def test_a_path_is_on_the_disk_if_its_writes_hang(self) -> None:
        path = replace(AUTOMATIC, data="path")
        for last_write, verdicts in ((CUT, ["fails-over"]), (190, [])):
            evidence = replace(seen(path, (90, last_write, OLD), (200, 230, RESTORED)), end=230)
            self.assertEqual(self.accepted(evidence), verdicts)

    def test_status_names_that_host_as_critical(self) -> None:
        stall = {"kind": "disk-stalled", "severity": "CONDITION_SEVERITY_CRITICAL", "summary": "node h1 has a disk"}
        self.assertFalse(condition_faults([{"kind": "failed-over"}, stall], "h1"))
        self.assertTrue(condition_faults([], "h1"))
        self.assertTrue(condition_faults([stall], "h2"))
        self.assertTrue(condition_faults([stall | {"severity": "CONDITION_SEVERITY_WARNING"}], "h1"))


class RebootTest(unittest.TestCase):
    def test_no_row_is_lost(self) -> None:
        for service in (AUTOMATIC, DATABASE):
            self.assertFalse(reboot_faults([replaced(service, OLD, RESTORED)]))
            self.assertTrue(reboot_faults([replaced(service, OLD, replace(NEW, rows=("first",)))]))

    def test_nor_is_one_that_was_written_during_the_shutdown(self) -> None:
        late = replace(OLD, rows=(*OLD.rows, "late"))
        self.assertTrue(reboot_faults([seen(AUTOMATIC, (90, CUT, OLD), (CUT, 105, late), (110, END, RESTORED))]))

    def test_only_auto_promises_a_return_and_a_cache_may_start_empty(self) -> None:
        self.assertTrue(reboot_faults([replaced(AUTOMATIC, OLD, None)]))
        self.assertFalse(reboot_faults([replaced(DATABASE, OLD, None)]))
        self.assertFalse(reboot_faults([replaced(replace(WEB, data="cache"), OLD, NEW)]))


class DataTest(unittest.TestCase):
    def test_an_only_replica_answers_with_all_its_rows_or_not_at_all(self) -> None:
        for data in ("cache", "volume", "path", "absolute", "shared-long"):
            service = replace(WEB, data=data)
            self.assertTrue(data_faults([replaced(service, OLD, NEW)]))
            self.assertFalse(data_faults([replaced(service, OLD, RESTORED), replaced(service, OLD, None)]))
        for service in (WEB, AUTOMATIC, replace(WEB, data="cache", replicas=2)):
            self.assertFalse(data_faults([replaced(service, OLD, NEW)]))

    def test_no_second_writer_starts_while_a_link_is_away(self) -> None:
        shared = replace(WEB, data="shared")
        self.assertTrue(link_faults([replaced(shared, OLD, RESTORED)], healed=115))
        self.assertFalse(link_faults([replaced(shared, OLD, RESTORED)], healed=105))
        self.assertFalse(link_faults([replaced(shared, OLD, OLD), replaced(WEB, OLD, NEW)], healed=115))
        self.assertTrue(link_faults([replaced(WEB, OLD, None)], healed=115))

    def test_no_replicated_service_stops_with_a_drained_host(self) -> None:
        self.assertTrue(drain_faults([replaced(DATABASE, OLD, None)]))
        self.assertFalse(drain_faults([replaced(WEB, OLD, NEW), replaced(replace(WEB, replicas=0), OLD, None)]))


class ClientsTest(unittest.TestCase):
    def test_services_with_one_host_port_share_its_client(self) -> None:
        """Or each client could meet only one of two replicas that answer in turn."""
        services = [Service("app", host_port=True), Service("other", host_port=True)]
        clients = Clients(services, ["h2"], Mock(hosts={}))
        with (
            patch("clients.request", side_effect=itertools.cycle([SURVIVOR, NEW])),
            patch("clients.PAUSE_SECONDS", 0.001),
            clients.asking(),
        ):
            while len((evidence := clients.evidence("h1", 0))[1].samples) < 4:
                time.sleep(0.001)
            clients.is_paused = True
            time.sleep(0.01)
        self.assertEqual(evidence[0].answers(0)[:4], [SURVIVOR, NEW, SURVIVOR, NEW])
        self.assertEqual(evidence[1].answers(0), [])


class ScriptTest(unittest.TestCase):
    def test_the_short_seed_keeps_its_content(self) -> None:
        self.assertEqual(str(draw_short(2)), SHORT_SEED)

    def test_each_event_is_drawn_and_few_seeds_are_slow(self) -> None:
        scripts = [draw(seed, cuts=3) for seed in range(200)]
        steps = [step for script in scripts for step in script.steps]
        self.assertLessEqual({Reboot, Stall, SiteCut}, {type(step) for step in steps})
        self.assertTrue(any(isinstance(step, Cut) and step.registry_away for step in steps))
        self.assertTrue(any(isinstance(step, Scale) and step.replicas > 3 for step in steps))
        slow = [sum(isinstance(step, Stall | SiteCut) for step in script.steps) for script in scripts]
        self.assertEqual(max(slow), 1)
        self.assertLess(sum(slow), 0.4 * len(scripts))

    def test_a_long_cut_of_the_site_outlasts_max_loss(self) -> None:
        for script in (draw(seed, cuts=3) for seed in range(200)):
            for step in script.steps:
                if isinstance(step, SiteCut) and step.off_seconds:
                    self.assertTrue(70 < script.services[0].max_loss < step.off_seconds)

    def test_a_drawn_script_can_be_played_and_read_back(self) -> None:
        for seed in range(200):
            script = draw(seed, cuts=3)
            self.assertTrue(is_playable(script), seed)
            self.assertEqual(Script.parse(str(script)), script)

    def test_a_failure_shrinks_to_what_causes_it(self) -> None:
        script = draw(1, cuts=3)
        script = replace(script, services=(*script.services, Service("app", image="built", reads_path=True)))

        def fails(candidate: Script) -> bool:
            return candidate.services[-1].image == "built"

        shortest = shrink(script, len(script.steps) - 1, "app", fails, replays=20)
        self.assertEqual(shortest, Script(Cluster(), (Service("app", image="built"),), (Cut("app"),)))
