/* The motion lease of one robot, the subject, as two observers see it. Any two of the three are a quorum.
 *
 * Abstracts: swarm_consensus.safety.lease.Lease.hear
 * Abstracts: swarm_consensus.safety.lease.Lease.echo
 * Abstracts: swarm_consensus.safety.lease.Lease.is_stationary
 * Abstracts: swarm_consensus.safety.lease.Lease.is_located
 * Abstracts: swarm_consensus.safety.liveness.Liveness.update
 * Abstracts: swarm_consensus.robot.admission.silence_store.SilenceStore.load
 * Abstracts: swarm_consensus.robot.admission.silence_store.SilenceStore.update
 *
 * Any frame may be lost. Observer 1 may restart at any time, with or without its disk. Time is unbounded, because ages
 * saturate. Not modelled: links (rule 2), latency beyond a tick, relayed reports and geometry.
 *
 * Mutant: NO_WAIT      the subject moves as soon as a lapsed lease is renewed
 * Mutant: NO_DOUBT     a restarted observer trusts the signs of life that it has
 * Mutant: NO_WITHHOLD  it grants although its disk says that the subject is silent
 * Mutant: NO_DELAY     its report counts from its start
 * Mutant: REACHABLE    claims that the subject is never located, to show that the claims are not empty
 */
#define L 3
#define OLD (2 * L)
#define NEVER (OLD + 1)

/* A remembered tick. The ghost `passed` says that the subject has moved more than L after it. */
typedef Tick { byte age; bool passed }

Tick last[2];             /* each observer's last sign of life of the subject */
Tick forgotten;           /* the newest grant that observer 1 may have given before its start */
Tick stored;              /* the entry in its file */
byte uptime = OLD;        /* of observer 1 */
byte report[2] = L;       /* age of the other observer's report that the subject is silent */
bool sure[2];             /* that report has no doubt */
byte granted[2];          /* ages of the subject's grants */
byte wait;                /* ticks until the subject may move */
bool moves;

#define LATER(age, limit) age = (age < limit -> age + 1 : age)
#define COPY(to, from) to.age = from.age; to.passed = from.passed
#define KEEP_NEWER(to, from) \
    to.passed = (from.age == NEVER -> to.passed : (to.age == NEVER -> from.passed : to.passed && from.passed)); \
    to.age = (from.age < to.age -> from.age : to.age)
#define CLEAR(tick, value) tick.age = value; tick.passed = false
#define ADVANCE(tick) LATER(tick.age, OLD); tick.passed = tick.passed || (moves && tick.age > L && tick.age != NEVER)

#ifdef NO_DOUBT
#define IS_SURE(k) true
#else  /* of two saturated ages either may be the newer one, as far as the ghosts allow */
#define IS_SURE(k) (k == 0 || (last[1].age <= forgotten.age && (!last[1].passed || forgotten.passed)))
#endif
#ifdef NO_WITHHOLD
#define MAY_GRANT(k) true
#else
#define MAY_GRANT(k) (k == 0 || stored.age == NEVER)
#endif
#ifdef NO_DELAY
#define COUNTS(k) true
#else
#define COUNTS(k) (k == 0 || uptime >= L + 2)
#endif
#define IS_SILENT(k) (last[k].age > 1 || !MAY_GRANT(k))
#define AFTER_LAPSE(k) (last[k].age >= report[k] + L + 2 && (k == 0 || uptime >= report[k] + L + 2))
#define STATIONARY(k) (report[k] + 2 <= L && AFTER_LAPSE(k))
#define LOCATED(k) (STATIONARY(k) && last[k].age != NEVER && sure[k] && IS_SURE(k))

inline tick() {
    LATER(granted[0], L + 1); LATER(granted[1], L + 1);
    LATER(report[0], L); LATER(report[1], L);
    LATER(uptime, OLD);
    wait = (wait > 0 -> wait - 1 : 0);
#ifndef NO_WAIT
    wait = (granted[0] > L && granted[1] > L -> L : wait);
#endif
    moves = wait == 0 && (granted[0] <= L || granted[1] <= L);
    ADVANCE(last[0]); ADVANCE(last[1]); ADVANCE(forgotten); ADVANCE(stored);
    assert(!(moves && (STATIONARY(0) || STATIONARY(1))));
    assert(!(LOCATED(0) && last[0].passed) && !(LOCATED(1) && last[1].passed));
#ifdef REACHABLE
    assert(!(LOCATED(0) && LOCATED(1)));
#endif
    moves = false
}

inline exchange(k) {  /* between the subject and an observer */
    if :: d_step { CLEAR(last[k], 0) } :: skip fi;
    if :: d_step { MAY_GRANT(k) && last[k].age < granted[k] -> granted[k] = last[k].age } :: skip fi
}

inline tell(author, reader) {
    if
    :: d_step {
        KEEP_NEWER(last[reader], last[author]);
        report[reader] = (IS_SILENT(author) && COUNTS(author) -> 0 : L);
        sure[reader] = report[reader] == 0 && IS_SURE(author) }
    :: skip
    fi
}

inline use_disk() {  /* a write may take any time */
    if
    :: d_step { stored.age == NEVER && last[1].age > L && forgotten.age > L ->
        COPY(stored, forgotten); KEEP_NEWER(stored, last[1]) }
    :: d_step { last[1].age <= L -> CLEAR(stored, NEVER) }
    :: skip
    fi
}

inline restart() {
    if :: d_step { CLEAR(stored, NEVER) } :: skip fi;
    d_step {
        CLEAR(forgotten, 0);
        if :: stored.age != NEVER -> COPY(forgotten, stored) :: else fi;
        CLEAR(last[1], NEVER);
        report[1] = L; sure[1] = false; uptime = 0 }
}

active proctype world() {
    stored.age = NEVER;
    do
    ::  d_step { tick() };
        tell(0, 1); tell(1, 0);
        exchange(0); exchange(1);
        use_disk();
        if :: atomic { restart() } :: skip fi
    od
}
