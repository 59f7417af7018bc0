/* The promised areas of one robot, the subject, as two observers rely on them. Any two of the three are a quorum.
 *
 * Abstracts: swarm_consensus.safety.rules.rovers.teammates.promised_areas.PromisedAreas.update
 * Abstracts: swarm_consensus.safety.rules.rovers.teammates.promised_areas.PromisedAreas.area_of
 * Abstracts: swarm_consensus.safety.lease.Lease.is_located
 *
 * Any frame may be lost, and the subject may restart at any time. Time is unbounded, because ages saturate. Not
 * modelled: the expiry, the allowance of `max_age` for lost announcements, and restarts of observers (see lease.pml).
 *
 * Mutant: NO_WAIT      the subject is free as soon as it has the grant
 * Mutant: NO_RELAY     an observer ignores the signs of life that the other one reports
 * Mutant: NO_QUORUM    an observer relies on a promise without the other one's report
 * Mutant: FORGETS      a restart frees the subject
 * Mutant: REACHABLE    claims that nobody ever relies on a promise, to show that the claim is not empty
 */
#define L 3
#define OLD (2 * L)
#define NONE (L + 1)

bool bound;               /* by a promise */
bool announces;           /* in this tick's frame */
byte wait = NONE;         /* ticks until it is free */
byte last[2];             /* age of each observer's last sign of life of the subject */
bool late[2];             /* that is later than the last announcement, or the start */
bool holds[2];            /* the observer has a promise, and no later sign of life */
bool overtaken[2];        /* the other observer has a later one */
bool ended[2];            /* ghost: the subject has been free since that promise */
byte report[2] = L;       /* age of the other observer's report that the subject is silent */

#define LATER(age, limit) age = (age < limit -> age + 1 : age)
#ifdef NO_QUORUM
#define RELIES(k) (holds[k] && last[k] >= L + 2)
#else
#define RELIES(k) (holds[k] && report[k] + 2 <= L && last[k] >= report[k] + L + 2)
#endif

inline set_free() { bound = false; wait = NONE; ended[0] = true; ended[1] = true }

inline tick() {
    LATER(last[0], OLD); LATER(last[1], OLD);
    LATER(report[0], L); LATER(report[1], L);
    wait = (wait > 0 && wait != NONE -> wait - 1 : wait);
    if :: wait == 0 -> set_free() :: else fi;
    assert(!(RELIES(0) && ended[0]) && !(RELIES(1) && ended[1]));
#ifdef REACHABLE
    assert(!(RELIES(0) && RELIES(1)));
#endif
    announces = false
}

inline bind() { bound = true; wait = NONE; late[0] = false; late[1] = false }

inline hear(k) {
    if
    :: d_step {
        last[k] = 0; late[k] = !announces; holds[k] = announces; ended[k] = false;
        overtaken[k] = false; overtaken[1 - k] = last[1 - k] > 0 }
    :: skip
    fi
}

inline grant(k) {
    if
    :: d_step {
        bound && late[k] && wait == NONE;
#ifdef NO_WAIT
        wait = 0
#else
        wait = L
#endif
    }
    :: skip
    fi
}

inline tell(author, reader) {
    if
    :: d_step {
#ifndef NO_RELAY
        holds[reader] = holds[reader] && !overtaken[reader];
        late[reader] = late[reader] || late[author];
        last[reader] = (last[author] < last[reader] -> last[author] : last[reader]);
#endif
        report[reader] = (last[author] > 1 -> 0 : L) }
    :: skip
    fi
}

active proctype world() {
    do
    ::  d_step { tick() };
        if
        :: d_step { bind(); announces = true }
#ifdef FORGETS
        :: d_step { set_free() }
#else
        :: d_step { bind() }  /* a restart */
#endif
        :: skip
        fi;
        tell(0, 1); tell(1, 0);
        hear(0); hear(1);
        grant(0); grant(1)
    od
}
