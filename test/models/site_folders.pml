/* The folders of three robots, and the log that decides whether their site becomes a version.
 *
 * Abstracts: swarm_consensus.systems.site_updates.machine.SiteMachine._take_proposal
 * Abstracts: swarm_consensus.systems.site_updates.machine.SiteMachine._announce
 * Abstracts: swarm_consensus.systems.site_updates.machine.SiteMachine._remember
 *
 * A person copies any folder to any robot, robots are declared away and return, and an administrator sends any site.
 * A robot may propose its folder at any time, which covers restarts, new disks and repeated commands. The log has room
 * for two sites besides the first. Not modelled: the stages of an update (site_update.pml), and proposals that are out
 * of turn, which have no effect.
 *
 * The claims, whenever folders begin an update: its site was never in one; most of the robots that are not away have
 * first proposed it since the last update began; and one of them does so in this very entry.
 *
 * Mutant: FORGETS     a full memory drops its sites
 * Mutant: AGAIN       a folder's repeated proposal counts
 * Mutant: KEEPS_VOTES proposals outlast an update
 * Mutant: ANY_QUORUM  the robot that proposes may be the only one that counts
 * Mutant: REACHABLE   claims that folders never begin an update, to show that the claims are not empty
 */
#define ROBOTS 3
#define ROOM 2
#define NONE 4
#define BIT(number) (1 << (number))
#define COUNT(bits) (((bits) & 1) + ((bits) >> 1 & 1) + ((bits) >> 2 & 1) + ((bits) >> 3 & 1))

/* the replicated state; sites and robots are bits */
byte known = BIT(0);
byte proposed[ROBOTS] = NONE;
byte backers;

/* what really has happened */
byte ever = BIT(0);   /* the sites that were in an update */
byte fresh;           /* the robots whose folders were first proposed since the last update began */

#define IS_FULL (COUNT(known) > ROOM)
#define ALIKE(site) ((proposed[0] == site) | (proposed[1] == site) << 1 | (proposed[2] == site) << 2)

inline begin(site) {
    if
    :: !IS_FULL -> known = known | BIT(site)
#ifdef FORGETS
    :: else -> known = BIT(site)
#else
    :: else
#endif
    fi;
#ifndef KEEPS_VOTES
    backers = 0;
#endif
    ever = ever | BIT(site); fresh = 0
}

#ifdef AGAIN
#define COUNTS true
#else
#define COUNTS is_first
#endif
#ifdef ANY_QUORUM
#define VOTERS BIT(robot)
#else
#define VOTERS fleet
#endif
#ifdef FORGETS
#define IS_NEW (!(known & BIT(folder)))
#else
#define IS_NEW (!(known & BIT(folder)) && !IS_FULL)
#endif

active proctype world() {
    byte robot, folder, fleet;
    bool is_first;
    do
    ::  atomic { select(folder : 0 .. 3); begin(folder); folder = 0 }
    ::  atomic {
            select(robot : 0 .. 2); select(folder : 0 .. 3); select(fleet : 1 .. 7);
            is_first = proposed[robot] != folder;
            fresh = fresh | is_first << robot;
            if
            :: COUNTS ->
                proposed[robot] = folder; backers = backers | BIT(robot);
                if
                :: IS_NEW && 2 * COUNT(ALIKE(folder) & backers & VOTERS) > COUNT(VOTERS) ->
                    assert(!(ever & BIT(folder)));
                    assert(2 * COUNT(ALIKE(folder) & fresh & fleet) > COUNT(fleet));
                    assert(is_first);
#ifdef REACHABLE
                    assert(false);
#endif
                    begin(folder)
                :: else
                fi
            :: else
            fi;
            robot = 0; folder = 0; fleet = 0; is_first = false
        }
    od
}
