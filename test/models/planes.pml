/* Announced planes, for two robots that face each other on a line. The subject announces, and the observer relies on it.
 *
 * Abstracts: swarm_consensus.safety.plane_rule.PlaneRule.announce
 * Abstracts: swarm_consensus.safety.plane_rule.PlaneRule.constrain
 * Abstracts: swarm_consensus.safety.heard_planes.HeardPlanes.hear
 * Abstracts: swarm_consensus.safety.heard_planes.HeardPlanes.binds
 * Abstracts: swarm_consensus.safety.neighbour_rule.NeighbourRule.constrain
 *
 * A position counts the steps towards the other robot. Any frame may be lost, or be overtaken by later ones. Either node
 * may fail at any time, whereupon its vehicle repeats the last command once, and may restart without its memory. The
 * subject may make any move that keeps its planes, while the observer advances on its own certificate; otherwise any
 * that is safe. That covers all the certificates that the subject can have.
 * Time is unbounded, because ages saturate. Not modelled: other directions, inertia, placements and clock errors.
 *
 * Mutant: FORGETS          the subject drops its planes when it announces a new one
 * Mutant: NO_CHECK         the observer does not check that a plane still lasts
 * Mutant: NO_TIMEOUT       the subject's commitment leaves out the command timeout
 * Mutant: NO_OWN_TIMEOUT   the observer relies on a plane that ends before its own command timeout
 * Mutant: NO_WAIT          a restarted subject moves at once
 * Mutant: REACHABLE        claims that no move rests on a plane alone, to show that the claim is not empty
 */
#define ROOM 4            /* the robots keep their separation while their positions add up to at most this */
#define COMMAND 2         /* ticks for which a command may last: the period and the command timeout */
#define LIFE 4            /* ticks for which a plane lasts */
#define FAR (ROOM + 1)
#define SUBJECT 0
#define OBSERVER 1

/* `reach` is the farthest that the subject can be by now, by its state and its speed limit. */
typedef Frame { byte reach; byte plane; byte left }

byte at[2];
short speed[2];           /* of the command that each vehicle follows */
bool failed[2];
byte binding[LIFE];       /* the subject's nearest plane with i + 1 ticks left */
byte wait;                /* ticks for which it stands after a restart */
Frame sent, late, heard;  /* this tick's frame, one that is under way, and what the observer knows */

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#ifdef NO_TIMEOUT
#define KEEPS(i) (at[SUBJECT] + 1 <= binding[i])
#else
#define KEEPS(i) (at[SUBJECT] + MIN(i + 1, COMMAND) <= binding[i])
#endif
#if defined(NO_CHECK)
#define LASTS true
#elif defined(NO_OWN_TIMEOUT)
#define LASTS (heard.left >= 1)
#else
#define LASTS (heard.left >= COMMAND)
#endif
#define BY_SPEED (at[OBSERVER] + COMMAND + heard.reach + COMMAND <= ROOM)
#define BY_PLANE (LASTS && at[OBSERVER] + COMMAND + heard.plane <= ROOM)
#define KEEPS_ALL (KEEPS(0) && KEEPS(1) && KEEPS(2) && KEEPS(3))
#define IS_COVERED (speed[OBSERVER] > 0 && !failed[OBSERVER])
#define IS_SAFE (at[SUBJECT] + COMMAND + at[OBSERVER] + (speed[OBSERVER] > 0) <= ROOM)

inline clear(frame) { frame.reach = FAR; frame.plane = FAR; frame.left = 0 }

inline age(frame) {
    frame.reach = MIN(frame.reach + 1, FAR);
    frame.left = (frame.left > 0 -> frame.left - 1 : 0);
#ifndef NO_CHECK
    frame.plane = (frame.left > 0 -> frame.plane : FAR)
#endif
}

inline forget() { binding[0] = FAR; binding[1] = FAR; binding[2] = FAR; binding[3] = FAR }

/* An older frame may replace a newer one here, which the inbox would not even allow. */
inline hear(frame) { heard.reach = frame.reach; heard.plane = frame.plane; heard.left = frame.left }

inline announce(ahead) {
#ifdef FORGETS
    forget();
#endif
    binding[LIFE - 1] = MIN(at[SUBJECT] + ahead, FAR)
}

inline command_observer() {
    if
    :: !failed[OBSERVER] && (BY_SPEED || BY_PLANE) ->
#ifdef REACHABLE
        assert(BY_SPEED);
#endif
        speed[OBSERVER] = 1
    :: !failed[OBSERVER] && at[OBSERVER] > 0 -> speed[OBSERVER] = -1
    :: !failed[OBSERVER] -> speed[OBSERVER] = 0
    :: failed[OBSERVER]
    fi
}

inline command_subject() {
    if
    :: !failed[SUBJECT] && wait == 0 && KEEPS_ALL && (IS_COVERED || IS_SAFE) -> speed[SUBJECT] = 1
    :: !failed[SUBJECT] && wait == 0 && at[SUBJECT] > 0 -> speed[SUBJECT] = -1
    :: !failed[SUBJECT] -> speed[SUBJECT] = 0
    :: failed[SUBJECT]
    fi
}

inline move(robot) {
    at[robot] = (at[robot] + speed[robot] < 0 -> 0 : at[robot] + speed[robot]);
    speed[robot] = (failed[robot] -> 0 : speed[robot])
}

inline end_tick() {
    move(SUBJECT); move(OBSERVER);
    assert(at[SUBJECT] + at[OBSERVER] <= ROOM);
    age(late); age(heard);
    clear(sent);
    if
    :: !failed[SUBJECT] -> sent.reach = at[SUBJECT]; sent.plane = binding[LIFE - 1]; sent.left = LIFE - 1
    :: else
    fi;
    binding[0] = binding[1]; binding[1] = binding[2]; binding[2] = binding[3]; binding[3] = FAR;
    wait = (wait > 0 -> wait - 1 : 0)
}

inline restart_subject() {
    failed[SUBJECT] = false;
    forget();
#ifndef NO_WAIT
    wait = LIFE
#endif
}

active proctype world() {
    d_step { forget(); clear(sent); clear(late); clear(heard) };
    do
    ::  atomic {
            if
            :: d_step { !failed[SUBJECT]; announce(0) }
            :: d_step { !failed[SUBJECT]; announce(1) }
            :: skip
            fi;
            command_observer();
            command_subject();
            d_step { end_tick() }
        };
        atomic {
            if
            :: d_step { hear(sent) }
            :: d_step { hear(late) }
            :: skip
            fi;
            if
            :: d_step { late.reach = sent.reach; late.plane = sent.plane; late.left = sent.left }
            :: skip
            fi;
            clear(sent)
        };
        atomic {
            if
            :: !failed[SUBJECT] -> failed[SUBJECT] = true
            :: d_step { failed[SUBJECT]; restart_subject() }
            :: skip
            fi;
            if
            :: !failed[OBSERVER] -> failed[OBSERVER] = true
            :: d_step { failed[OBSERVER]; failed[OBSERVER] = false; clear(heard) }
            :: skip
            fi
        }
    od
}
