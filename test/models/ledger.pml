/* Admission and departure of three robots: two disjoint groups are never both a quorum.
 *
 * Abstracts: swarm_consensus.safety.ledger.Ledger.announce
 * Abstracts: swarm_consensus.safety.ledger.Ledger.merge
 * Abstracts: swarm_consensus.safety.ledger.Ledger.is_quorum
 * Abstracts: swarm_consensus.safety.ledger.Ledger.may_admit
 * Abstracts: swarm_consensus.robot.admission.ledger_gossip.LedgerGossip.hear
 * Abstracts: swarm_consensus.robot.admission.membership.Membership.observe
 * Abstracts: swarm_consensus.robot.admission.membership.Membership._depart
 *
 * Any robot may hear any other at any time, or never, which includes a power cut. Each may shut down and return once.
 * Not modelled: operators' notices, added robots, lost disks and positions.
 *
 * Mutant: NO_JOINERS   a quorum need not outnumber the missing joiners
 * Mutant: NO_QUORUM    a joiner admits itself
 * Mutant: ONE_SEAT     a robot merges only the sender's own entry
 */
#define N 3
#define ALL 7

/* An entry counts the changes of one robot, so the larger one is the newer. */
#define MEMBER 0
#define LEFT 1
#define JOINING 2
#define STAGE(entry) (entry % 3)
#define SEAT(robot, other) seats[N * robot + other]

byte seats[N * N];
byte shared[N];  /* bitmap of the robots that have acknowledged each robot's present ledger */
byte each, group, quorums, changed;  /* zero between steps */

#define IN_STAGE(robot, stage) \
    ((STAGE(SEAT(robot, 0)) == stage) | (STAGE(SEAT(robot, 1)) == stage) << 1 | (STAGE(SEAT(robot, 2)) == stage) << 2)
#define MEMBERS(robot) IN_STAGE(robot, MEMBER)
#define JOINERS(robot) IN_STAGE(robot, JOINING)
#ifdef NO_JOINERS
#define COUNTED(robot) MEMBERS(robot)
#else
#define COUNTED(robot) (MEMBERS(robot) | JOINERS(robot))
#endif
#define SIZE(bits) (((bits) & 1) + ((bits) >> 1 & 1) + ((bits) >> 2 & 1))
#define MAJORITY(votes, missing, counted) \
    (SIZE(votes) > SIZE(missing) || (SIZE(votes) == SIZE(missing) && ((votes) & (counted) & -(counted))))
#define IS_QUORUM(robot, present) MAJORITY(MEMBERS(robot) & present, COUNTED(robot) & ~present, COUNTED(robot))
#ifdef NO_QUORUM
#define MAY_ADMIT(robot) true
#else
#define MAY_ADMIT(robot) (MEMBERS(robot) -> IS_QUORUM(robot, shared[robot]) \
    : SIZE(shared[robot]) > 1 && !(JOINERS(robot) & ~shared[robot]))
#endif
#ifdef ONE_SEAT
#define CONTAINS(robot, other) (SEAT(robot, other) >= SEAT(other, other))
#else
#define CONTAINS(robot, other) \
    (SEAT(robot, 0) >= SEAT(other, 0) && SEAT(robot, 1) >= SEAT(other, 1) && SEAT(robot, 2) >= SEAT(other, 2))
#endif
#define USES(robot, other) (!(group >> other & 1) || CONTAINS(robot, other))

inline hear(robot, sender) {
    changed = false;
    for (each : 0 .. N - 1) {
        if
#ifdef ONE_SEAT
        :: each == sender && SEAT(sender, each) > SEAT(robot, each) ->
#else
        :: SEAT(sender, each) > SEAT(robot, each) ->
#endif
            SEAT(robot, each) = SEAT(sender, each); changed = true
        :: else
        fi
    }
    shared[robot] = (changed -> 0 : shared[robot]);
    shared[robot] = shared[robot] | (CONTAINS(sender, robot) && CONTAINS(robot, sender) -> shared[sender] : 0)
}

inline admit(robot) {
    group = JOINERS(robot) & shared[robot];
    for (each : 0 .. N - 1) { SEAT(robot, each) = SEAT(robot, each) + (group >> each & 1) }
    shared[robot] = 0
}

inline check() {  /* a member judges the group of the robots whose frames it uses */
    quorums = 0;
    for (group : 1 .. ALL) {
        for (each : 0 .. N - 1) {
            if
            :: (group & MEMBERS(each)) >> each & 1 && USES(each, 0) && USES(each, 1) && USES(each, 2) &&
                IS_QUORUM(each, group) -> quorums = quorums | 1 << group
            :: else
            fi
        }
    }
    for (group : 1 .. ALL) {
        for (each : 1 .. ALL) { assert(group & each || !(quorums >> group & 1 && quorums >> each & 1)) }
    }
    each = 0; group = 0; quorums = 0; changed = 0
}

active [N] proctype node() {
end:
    do
    :: d_step { hear(_pid, ((_pid + 1) % N)); check() }
    :: d_step { hear(_pid, ((_pid + 2) % N)); check() }
    :: d_step { shared[_pid] = shared[_pid] | 1 << _pid }  /* its ledger is stored */
    :: d_step { shared[_pid] = 0 }  /* it restarts */
    :: d_step { SEAT(_pid, _pid) == MEMBER && MEMBERS(_pid) != 1 << _pid ->  /* the last member stays */
        SEAT(_pid, _pid) = LEFT; shared[_pid] = 0; check() }
    :: d_step { SEAT(_pid, _pid) == LEFT -> SEAT(_pid, _pid) = JOINING; shared[_pid] = 0; check() }
    :: d_step { JOINERS(_pid) & shared[_pid] && MAY_ADMIT(_pid) -> admit(_pid); check() }
    od
}
