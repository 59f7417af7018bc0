/* Two updates of the site, as a robot sees them that drives by its scans. The log and the other robots are a quorum.
 *
 * Abstracts: swarm_consensus.systems.site_updates.machine.SiteMachine.apply
 * Abstracts: swarm_consensus.systems.site_updates.follower.SiteFollowing.update
 * Abstracts: swarm_consensus.systems.site_updates.follower.SiteFollowing.is_outdated
 * Abstracts: swarm_consensus.systems.site_updates.component.SiteUpdatesComponent.observe
 * Abstracts: swarm_consensus.systems.site_updates.excuses.excusable
 *
 * The claim: while its scans may move it, the robot obeys the version in force. That holds for each robot, so any two
 * have a version in common. No step is ever due, which covers every partition and delay. A report or an excuse may be
 * committed at any later time, also after a restart. The second update may replace the first. Not modelled: Raft
 * itself; folders, which begin an update like an announcement (site_folders.pml); parking areas (site_parking.pml).
 *
 * Mutant: NO_JOINT        a version is in force as soon as all have stored it
 * Mutant: VOLATILE        the robot reports before its disk has the update
 * Mutant: REPLAYS         a restarted robot follows a replica that is older than its disk
 * Mutant: EXCUSES_CRASHED the leader excuses a robot that may restart unheard
 * Mutant: NO_READ         a robot that rejoins trusts its replica
 * Mutant: LATE_EXCUSE     it overlooks that an excuse may be on its way
 * Mutant: FORGETS_DOUBT   a restart ends its doubt
 * Mutant: REACHABLE       claims that it never drives with the last version, to show that the claim is not empty
 */
#define LAST 3
#define ENTRIES 12
#define OWN 1
#define OTHERS 2
#define BIT(version) ((version) -> 1 << (version) : 0)

mtype = { RUNNING, CRASHED, LEFT, JOINING };

/* the replicated state after each entry */
byte length;
byte current[ENTRIES] = 1;
byte coming[ENTRIES];
bool joint[ENTRIES];
byte missing[ENTRIES];
byte newest = 1;

mtype mode = RUNNING;
byte applied;
byte fetched = BIT(1);       /* versions, as bits */
byte obeyed = BIT(1);
byte restored;               /* the highest version on the disk at the start */
bool must_read, has_read;
byte joined_during;
byte disk_current, disk_coming;
bool disk_doubt, disk_both;
byte report, excuse;         /* on their way to the log: twice the version, plus 1 for the joint stage */
bool absent;                 /* a leader may still believe that it has left */

#define STAGE(at) (2 * coming[at] + joint[at])
#define BOTH (BIT(current[applied]) | BIT(coming[applied]))
#define HAS(versions) ((fetched & (versions)) == (versions))
#define OBEYS_BOTH (coming[applied] && obeyed == BOTH)
#ifdef REPLAYS
#define FOLLOWS true
#else
#define FOLLOWS (has_read || current[applied] >= restored)
#endif
#define IS_REPORTED (coming[applied] && joint[applied] && !(missing[applied] & OWN))
#define OUTDATED (FOLLOWS && (IS_REPORTED -> !OBEYS_BOTH : !(obeyed & BIT(current[applied]))))
#ifdef NO_READ
#define UNREAD false
#else
#define UNREAD (must_read && !has_read)
#endif
#ifdef LATE_EXCUSE
#define EXPOSED false
#else
#define EXPOSED (coming[applied] && coming[applied] == joined_during && !OBEYS_BOTH)
#endif
#define DOUBTS (UNREAD || OUTDATED || EXPOSED)
#define DRIVES (mode == RUNNING && !DOUBTS)
#define TO_STORE_CURRENT (HAS(BIT(current[applied])) -> current[applied] : disk_current)
#define TO_STORE_COMING (HAS(BIT(coming[applied])) -> coming[applied] : 0)
#define IS_STORED (disk_current == TO_STORE_CURRENT && disk_coming == TO_STORE_COMING && disk_both == OBEYS_BOTH)
#ifdef VOLATILE
#define MAY_REPORT true
#else
#define MAY_REPORT IS_STORED
#endif
#ifdef EXCUSES_CRASHED
#define EXCUSABLE (absent || mode == CRASHED)
#else
#define EXCUSABLE absent
#endif

inline append() {
    length++;
    current[length] = current[length - 1]; coming[length] = coming[length - 1];
    joint[length] = joint[length - 1]; missing[length] = missing[length - 1]
}

inline commit(stage, who) {
    if
    :: stage == STAGE(length) && (missing[length] & who) ->
        append();
        missing[length] = missing[length] & ~who;
#ifndef NO_JOINT
        if :: !missing[length] && !joint[length] -> joint[length] = true; missing[length] = OWN | OTHERS :: else fi;
#endif
        if
        :: !missing[length] -> current[length] = coming[length]; coming[length] = 0; joint[length] = false
        :: else
        fi
    :: else
    fi
}

inline stop() {
    applied = 0; fetched = 0; obeyed = 0; restored = 0; must_read = false; has_read = false; joined_during = 0
}

inline start() {
    restored = (disk_coming -> disk_coming : disk_current);
    obeyed = (disk_current -> BIT(disk_current) | (disk_both -> BIT(disk_coming) : 0) : BIT(1));
    fetched = BIT(disk_current) | BIT(disk_coming) | BIT(1);
#ifndef FORGETS_DOUBT
    must_read = disk_doubt
#endif
}

active proctype world() {
    do
    ::  if
        /* the log */
        :: d_step {
            newest < LAST;
            newest++; append(); coming[length] = newest; joint[length] = false; missing[length] = OWN | OTHERS }
        :: d_step { commit(STAGE(length), OTHERS) }
        :: d_step { report; commit(report, OWN); report = 0 }
        :: d_step { excuse; commit(excuse, OWN); excuse = 0 }
        :: d_step { coming[length] && (missing[length] & OWN) && EXCUSABLE; excuse = STAGE(length) }
        /* the running robot */
        :: d_step { mode == RUNNING && applied < length; applied++ }
        :: d_step {
            mode == RUNNING && applied == length && !has_read;
            has_read = true; absent = false; joined_during = (must_read && joint[applied] -> coming[applied] : 0) }
        :: d_step { mode == RUNNING; fetched = fetched | BIT(current[applied]) }
        :: d_step { mode == RUNNING; fetched = fetched | BIT(coming[applied]) }
        :: d_step {
            mode == RUNNING && FOLLOWS && HAS(BIT(current[applied]));
            obeyed = (joint[applied] && HAS(BOTH) -> BOTH : BIT(current[applied])) }
        :: d_step {
            mode == RUNNING && FOLLOWS;
            disk_current = TO_STORE_CURRENT; disk_coming = TO_STORE_COMING; disk_both = OBEYS_BOTH }
        :: d_step { mode == RUNNING && disk_doubt && !DOUBTS && IS_STORED; disk_doubt = false }
        :: d_step {
            mode == RUNNING && FOLLOWS && coming[applied] && HAS(BIT(coming[applied])) && MAY_REPORT &&
                (!joint[applied] || OBEYS_BOTH || (OUTDATED && !HAS(BIT(current[applied]))));
            report = STAGE(applied) }
        /* its power */
        :: d_step { mode == RUNNING; mode = CRASHED; stop() }
        :: d_step { mode == RUNNING || mode == JOINING; mode = LEFT; absent = true; stop() }
        :: d_step { mode == CRASHED; mode = RUNNING; start() }
        :: d_step { mode == LEFT; mode = JOINING; start() }
        :: d_step { mode == JOINING; mode = RUNNING; must_read = true; disk_doubt = true }
        fi;
        d_step {
            assert(!DRIVES || (obeyed & BIT(current[length])));
#ifdef REACHABLE
            assert(!(DRIVES && obeyed == BIT(LAST)))
#endif
        }
    od
}
