/* An update that removes a parking area, while a person shuts robots down, parks them there, and starts them.
 *
 * Abstracts: swarm_consensus.systems.site_updates.excuses.may_be_parked
 * Abstracts: swarm_consensus.systems.site_updates.component.SiteUpdatesComponent._complete_stage
 *
 * The claim: no robot that is off stands in the area once the update is in force. By A11, a robot is parked only once
 * the others have found it silent, and not while an entry of the joint stage is on its way. A robot that is off may be
 * excused as far as the other rules go.
 *
 * Mutant: IGNORES_PARKED an update waits for no parked robot
 * Mutant: ONLY_EXCUSES   it does not excuse such a robot, but the others report
 * Mutant: REACHABLE      claims that the update never comes into force, to show that the claim is not empty
 */
#define ALL 7
#define BIT(robot) (1 << (robot))
mtype = { FETCH, JOINT, IN_FORCE };

mtype stage = FETCH;
byte missing = ALL;
byte off, away, parked;
byte sent;   /* the robots for which an entry of this stage is on its way */

#define MAY_BE_PARKED (off & ~away)
#ifdef IGNORES_PARKED
#define MAY_SEND(robot) true
#elif defined(ONLY_EXCUSES)
#define MAY_SEND(robot) (!(MAY_BE_PARKED & BIT(robot)))
#else
#define MAY_SEND(robot) (!MAY_BE_PARKED || (stage == FETCH && !(MAY_BE_PARKED & BIT(robot))))
#endif

active [3] proctype robot() {
end:
    do
    :: d_step { stage != IN_FORCE && (missing & BIT(_pid)) && MAY_SEND(_pid); sent = sent | BIT(_pid) }
    :: d_step {
        sent & BIT(_pid);
        sent = sent & ~BIT(_pid); missing = missing & ~BIT(_pid);
        if :: !missing -> stage = (stage == FETCH -> JOINT : IN_FORCE); missing = ALL :: else fi;
        assert(stage != IN_FORCE || !parked);
#ifdef REACHABLE
        assert(stage != IN_FORCE)
#endif
       }
    :: d_step { off = off | BIT(_pid) }
    :: d_step { (MAY_BE_PARKED & BIT(_pid)) && (stage == FETCH || (stage == JOINT && !sent)); parked = parked | BIT(_pid) }
    :: d_step { off & BIT(_pid); away = away | BIT(_pid); parked = parked & ~BIT(_pid) }
    :: d_step { off = off & ~BIT(_pid); away = away & ~BIT(_pid); parked = parked & ~BIT(_pid) }
    od
}
