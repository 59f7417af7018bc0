/* Two of three robots claim the same space: they never both hold it.
 *
 * Abstracts: swarm_consensus.safety.rules.territories.rule.Territories.claim
 * Abstracts: swarm_consensus.safety.rules.territories.rule.Territories.release
 * Abstracts: swarm_consensus.safety.rules.territories.rule.Territories.update
 * Abstracts: swarm_consensus.safety.rules.territories.rule.Territories.obstacles
 * Abstracts: swarm_consensus.safety.rules.territories.table.TerritoryTable.hear
 * Abstracts: swarm_consensus.safety.rules.territories.table.TerritoryTable.store
 *
 * Any frame may be lost, any write may take any time, and any robot may restart. Robot 0 may claim twice.
 * Not modelled: relayed grants, ordinary robots near a border, narrowing, operators and lost disks.
 *
 * Mutant: ANY_FRAME    a robot uses a frame although it lacks the sender's table
 * Mutant: NOT_STORED   it uses a frame, and sends its table, before the table is durable
 * Mutant: NO_QUORUM    a claimant needs no grant
 * Mutant: REACHABLE    claims that robot 0 never holds after robot 1 has, to show that the claim is not empty
 */
#define N 3
#define CLAIMANTS 2

/* An entry counts the changes of one claimant, so the larger one is the newer. */
#define FREE 0
#define CLAIMED 1
#define HELD 2
#define STAGE(entry) (entry % 3)
#define LAST(claimant) (claimant == 0 -> 5 : 3)
#define OF(robot, claimant) [CLAIMANTS * robot + claimant]

byte latest[N * CLAIMANTS];
byte stored[N * CLAIMANTS];
byte seen[N * CLAIMANTS];  /* the claimant's own entry in the newest of its frames that the robot has used */
bool is_granted[CLAIMANTS];  /* another robot has granted a frame with its present claim, which makes a quorum */

#ifdef NOT_STORED
#define SENT latest
#else
#define SENT stored
#endif
#ifdef ANY_FRAME
#define USES(robot, sender) true
#else
#define USES(robot, sender) (SENT OF(robot, 0) >= SENT OF(sender, 0) && SENT OF(robot, 1) >= SENT OF(sender, 1))
#endif
#ifdef NO_QUORUM
#define IS_KNOWN(robot) true
#else
#define IS_KNOWN(robot) is_granted[robot]
#endif
#define OWN(robot) latest OF(robot, robot)
#define IS_FREE(robot, other) (STAGE(latest OF(robot, other)) == FREE && STAGE(stored OF(robot, other)) == FREE)
#define HOLDS(robot) (STAGE(stored OF(robot, robot)) == HELD && stored OF(robot, robot) == OWN(robot))

inline take_entry(robot, sender, claimant) {
    d_step { SENT OF(sender, claimant) > latest OF(robot, claimant) ->
        latest OF(robot, claimant) = SENT OF(sender, claimant) }
}

inline use_frame(robot, sender) {
    d_step { USES(robot, sender) ->
        if :: sender < CLAIMANTS -> seen OF(robot, sender) = SENT OF(sender, sender) :: else fi;
        if
        :: robot < CLAIMANTS && STAGE(OWN(robot)) == CLAIMED && seen OF(sender, robot) == OWN(robot) ->
            is_granted[robot] = true
        :: else
        fi }
}

inline restart(robot) {
    d_step {
        latest OF(robot, 0) = stored OF(robot, 0); latest OF(robot, 1) = stored OF(robot, 1);
        seen OF(robot, 0) = 0; seen OF(robot, 1) = 0;
        if :: robot < CLAIMANTS -> is_granted[robot] = false :: else fi }
}

active [N] proctype node() {
    byte next = (_pid + 1) % N, previous = (_pid + 2) % N;
    do
    :: take_entry(_pid, next, 0)
    :: take_entry(_pid, next, 1)
    :: take_entry(_pid, previous, 0)
    :: take_entry(_pid, previous, 1)
    :: use_frame(_pid, next)
    :: use_frame(_pid, previous)
    :: restart(_pid)
    :: d_step {
        stored OF(_pid, 0) = latest OF(_pid, 0); stored OF(_pid, 1) = latest OF(_pid, 1);
#ifdef REACHABLE
        assert(!(HOLDS(0) && OWN(1) > HELD));
#endif
        assert(!(HOLDS(0) && HOLDS(1))) }
    :: d_step { _pid < CLAIMANTS && STAGE(OWN(_pid)) != CLAIMED && OWN(_pid) < LAST(_pid) ->  /* claim or release */
        OWN(_pid)++; is_granted[_pid] = false }
    :: d_step { _pid < CLAIMANTS && STAGE(OWN(_pid)) == CLAIMED && stored OF(_pid, _pid) == OWN(_pid) &&
        IS_KNOWN(_pid) && IS_FREE(_pid, (1 - _pid)) -> OWN(_pid)++; is_granted[_pid] = false }
    od
}
