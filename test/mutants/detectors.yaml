# The test that detected each mutant. These tests stay in CI. Written by the benchmark source_mutants.
a barrier closes without a majority: test/systems/squads/test_parts.py::test_a_barrier_takes_more_than_half_of_the_squads
a blocked robot gives its load back: test/systems/tasks/deliveries/test_task_actions.py::test_a_robot_that_is_blocked_with_a_load_keeps_its_task
a body may go any way into a station: test/worlds/test_true_bodies.py::test_no_command_swings_a_docked_rectangle_deep_into_the_conveyor
a border constrains nothing: test/safety/test_territory_rules.py::test_a_holder_moves_without_a_radio_up_to_its_border
a border ends before its announcement: test/safety/test_lane_border.py::test_a_rover_keeps_its_line_while_a_distant_one_can_rely_on_it
a border ends beside another rover: test/safety/test_lane_border.py::test_a_rover_keeps_its_line_until_it_certainly_has_its_separation
a border need not outlast the command timeout: test/safety/test_lane_border.py::test_a_line_counts_only_for_commands_that_end_before_its_announcement_does
a braking vehicle may turn towards a zone: test/systems/zones/test_speed_limits.py::test_a_rover_that_turns_towards_a_zone_at_full_speed_has_slowed_down[braking]
a broadcast delivers on echoes: test/agreement/test_byzantine.py::test_what_one_honest_member_delivers_all_do[0]
a broadcast echoes every value: test/agreement/test_byzantine.py::test_what_one_honest_member_delivers_all_do[0]
a broadcast needs only a majority: test/agreement/test_byzantine.py::test_what_one_honest_member_delivers_all_do[0]
a changed zone does not wait for its holder: test/systems/site_updates/test_updates_with_faults.py::test_a_zone_does_not_change_while_its_holder_is_unheard
a claim holds without a grant: test/safety/test_territory_rules.py::test_a_claim_is_held_only_once_it_is_granted_and_dates_from_then
a claim ignores other claims: test/safety/test_territory_rules.py::test_a_claim_that_overlaps_another_is_held_only_once_the_release_of_that_is_stored
a claim ignores robots inside it: test/safety/test_territory_rules.py::test_a_claim_that_contains_another_robot_is_not_held
a closed zone is no wall: test/systems/zones/test_capacity.py::test_a_joystick_leaves_a_closed_zone_but_does_not_enter_again
a command passes without a check of its arc: test/robot/test_pass_through.py::test_arc_into_a_wall_is_slowed_although_the_heading_is_parallel_to_it
a computer may be on a dock: test/systems/shared_log/test_computers.py::test_the_computer_takes_no_place_on_a_dock
a computer may hide behind a corner: test/systems/shared_log/test_computers.py::test_a_rover_with_a_scanner_is_in_contact_with_the_computer_and_does_not_slow_down_for_it
a computer reclaims no zone: test/systems/shared_log/test_computers.py::test_the_computer_reclaims_a_zone_from_a_robot_that_has_failed_outside_it
a computer relies on a robot's limited travel: test/systems/shared_log/test_computers.py::test_the_computer_does_not_assume_that_a_lost_robot_has_limited_its_travel_towards_it
a contact fails only a run that expects none: test/evaluation/test_default_expectations.py::test_contact_fails_a_run_unless_the_world_allows_it
a corridor halves the clearance: test/safety/test_rectangle.py::test_in_a_corridor_a_rover_keeps_its_whole_margin_from_what_is_not_the_station
a corridor has no sides and no end: test/systems/tasks/deliveries/test_stations.py::test_no_command_leaves_the_corridor_exceeds_its_speed_or_reaches_the_conveyor[0.0]
a corridor has no speed limit: test/systems/tasks/deliveries/test_stations.py::test_no_command_leaves_the_corridor_exceeds_its_speed_or_reaches_the_conveyor[0.0]
a corridor keeps no margin from scans: test/safety/test_rectangle.py::test_in_a_corridor_a_rover_keeps_its_whole_margin_from_what_is_not_the_station
a decision needs only a majority: test/agreement/test_byzantine.py::test_protocol_passes_each_scripted_attack[small_quorum]
a delayed submission is not checked again: test/systems/tasks/board/test_history.py::test_a_submission_that_was_delayed_beyond_the_boards_memory_is_refused
a different world file is accepted: test/robot/test_world_check.py::test_both_sides_stay_and_name_the_robot_and_the_setting_until_the_file_is_corrected[open-file]
a direct order needs no valid signature: test/systems/operators/test_direct_orders.py::test_no_other_key_arms_a_robot
a disc may come a little nearer in every tick: test/safety/test_tolerances.py::test_slow_commands_do_not_take_a_disc_into_what_it_sees[0.01-0.0]
a disc that is still braking may turn anywhere: test/safety/test_tolerances.py::test_a_disc_turns_towards_what_is_beside_it_only_once_it_has_stopped
a distance from before a placement allows travel: test/safety/test_travel.py::test_a_distance_from_before_a_placement_allows_no_travel
a distance to an outdated state allows travel: test/safety/test_travel.py::test_the_travel_stays_within_its_bound_although_a_newer_state_of_the_lost_robot_arrives
a dock accepts an old release: test/agreement/test_claim.py::test_delayed_release_from_before_a_crash_is_ignored
a dock behind a jammed door counts as free: test/systems/charging/test_docks_behind_zones.py::test_a_robot_that_finds_the_door_jammed_charges_elsewhere[dock]
a dock does not compare versions: test/agreement/test_claim.py::test_delayed_renewal_does_not_reacquire_a_released_slot
a dock forgets its claims: test/systems/charging/test_claims.py::test_dock_stores_a_grant_before_it_replies
a dock has one permit too many: test/agreement/test_semaphore.py::test_first_come_first_served
a dock holder ignores its clock: test/agreement/test_lease.py::test_lease_runs_from_the_proposal_of_its_renewal
a dock holder resumes after a crash: test/agreement/test_docks.py::test_a_permit_that_was_released_before_a_crash_is_not_used_from_an_old_copy_of_the_log
a dock is given away before its title ends: test/systems/squads/test_parts.py::test_absent_squad_keeps_ownership_for_one_term
a door closes on its holder: test/systems/zones/test_door_requests.py::test_a_joystick_waits_for_a_slow_door_which_closes_behind_it
a door is confirmed for ever: test/systems/zones/test_door_requests.py::test_a_robot_stops_in_a_door_that_is_no_longer_reported_open
a drone above the ceiling flies on: test/safety/test_terrain.py::test_drone_stops_at_a_drop_and_goes_on_once_it_has_descended
a drone arms at its boot: test/robot/test_arm_orders.py::test_a_drone_without_a_position_stays_disarmed
a drone arms with an unknown charge: test/vehicles/test_battery_checks.py::test_an_unknown_charge_keeps_a_drone_that_returns_by_it_on_the_ground[True]
a drone below the floor flies on: test/safety/test_terrain.py::test_drone_stops_before_a_cliff_and_goes_on_once_it_has_climbed
a drone does not plan around one lost robot: test/systems/tasks/surveys/test_photographing.py::test_drone_with_a_low_battery_flies_home_around_a_lost_one
a drone does not wait for a battery change: test/systems/tasks/surveys/test_survey_days.py::test_drone_without_a_territory_hovers_through_a_battery_change_that_outlasts_land_after_s
a drone flies on after its battery has fallen silent: test/robot/test_life_cycle.py::test_a_drone_whose_battery_stops_reporting_returns_and_stays_down
a drone in failsafe hovers for ever: test/worlds/test_landings.py::test_a_drone_that_its_link_keeps_stopped_lands[False]
a drone keeps no column: test/safety/test_columns.py::test_drone_passes_above_a_rover_only_with_stacked_flight[False]
a drone leaves its column unheard: test/safety/test_shield_rules.py::test_a_drone_leaves_its_column_only_after_a_quorum_has_heard_a_later_state
a drone limits its travel by the distance in space: test/safety/test_columns.py::test_drone_that_is_not_heard_travels_less_than_its_horizontal_distance_from_a_rover
a drone that is cut off does not descend: test/safety/test_shield_rules.py::test_a_drone_that_must_land_without_a_radio_descends_and_stays_in_the_region_that_the_others_assume
a drone without a radio travels any distance: test/safety/test_shield_rules.py::test_a_drone_that_must_land_without_a_radio_descends_and_stays_in_the_region_that_the_others_assume
a fast robot uses its whole lease: test/safety/test_motion_lease.py::test_a_fast_robot_stays_in_its_smaller_region[seeds0]
a fleet restarts without a joiner: test/robot/test_membership_ledger.py::test_a_fleet_without_members_restarts_only_with_a_majority_and_all_joiners
a fleet restarts without a majority: test/robot/test_membership_ledger.py::test_a_fleet_without_members_restarts_only_with_a_majority_and_all_joiners
a flipped heading is believed: test/robot/test_pose_monitor.py::test_robot_stands_while_its_heading_is_flipped[3.141592653589793-turtlebot3]
a folder proposes its site again: test/systems/site_updates/test_folders.py::test_a_folder_has_no_second_vote_when_the_others_have_gone
a forged frame is accepted: test/network/test_seal.py::test_no_bit_may_change_and_no_byte_may_be_missing[identity]
a forged journal head is accepted: test/systems/operators/test_run_journal.py::test_what_a_robot_wrote_is_sound_and_goes_on_after_a_restart
a forged manifest is accepted: test/network/test_gossip.py::test_an_invalid_manifest_is_rejected_with_a_reason[change1-the signature does not fit]
a former task holder keeps its execution: test/systems/tasks/deliveries/test_task_actions.py::test_a_load_is_requested_only_after_the_log_has_recorded_it
a frame can be replayed: test/network/test_seal.py::test_what_was_sealed_comes_out_once[identity]
a freed robot stays absent after a sign of life: test/systems/operators/test_taken_out.py::test_a_robot_that_is_heard_again_is_an_obstacle_again_also_if_it_then_fails[runs]
a frozen pose is retried without end: test/robot/test_pose_monitor.py::test_travel_on_a_frozen_pose_has_one_budget[turtlebot3-0.0-2]
a full zone is no wall: test/systems/zones/test_capacity.py::test_a_joystick_stops_at_a_full_zone
a global change applies where it is asked for: test/systems/squads/test_ownership.py::test_a_global_change_applies_only_once_a_barrier_has_ordered_it
a holder moves before its release is known: test/safety/test_territory_rules.py::test_a_former_holder_moves_only_once_its_release_is_known
a holder of a territory bids for nothing: test/systems/tasks/surveys/test_survey_days.py::test_holder_of_a_territory_takes_over_the_lanes_of_the_drones_that_have_landed
a job takes effect twice: test/agreement/test_trigger.py::test_executor_rejects_stale_tokens_and_done_occurrences
a jump into another robot is not named: test/robot/test_pose_monitor.py::test_rover_stands_after_a_jump_to_a_teammate_or_the_origin[swapped]
a lagging robot may deny a task: test/ground_station/gateway/test_swarm_client.py::test_a_lagging_robot_does_not_deny_an_accepted_task[cancel]
a lagging vehicle is slowed down: test/systems/tasks/surveys/test_photographing.py::test_drone_keeps_its_speed_on_a_straight_leg_and_stops_at_its_goal[3-10]
a landing ends with its cause: test/systems/tasks/surveys/test_survey_days.py::test_drone_that_lands_after_its_work_keeps_its_column_until_it_is_down
a late advertisement replaces a newer one: test/safety/test_shield_rules.py::test_a_link_is_released_only_on_the_report_of_this_epoch[False]
a learner repeats a lost acknowledgement late: test/agreement/test_learner_turns.py::test_a_learner_whose_acknowledgement_was_lost_repeats_it_within_a_short_cycle
a lease ignores clock drift: test/agreement/test_lease.py::test_inconsistent_lease_settings_are_rejected
a lease opens a door: test/systems/zones/test_door_requests.py::test_a_joystick_waits_for_a_slow_door_which_closes_behind_it
a link among unmapped walls ignores the tail: test/safety/test_sight_cells.py::test_no_move_brings_a_possible_link_within_its_margin_of_a_wall
a link among unmapped walls trusts old data: test/safety/test_sight_cells.py::test_no_move_brings_a_possible_link_within_its_margin_of_a_wall
a link crosses one wall at most: test/safety/test_shield_rules.py::test_a_link_through_walls_stays_within_the_range_through_them[2-3.414]
a link ignores the tails: test/safety/test_segment_distances.py::test_links_are_kept
a link through walls has any length: test/safety/test_shield_rules.py::test_a_link_through_walls_stays_within_the_range_through_them[1-5.843]
a link trusts old data: test/safety/test_shield_rules.py::test_old_data_ends_the_freedom_to_approach_a_robot_and_to_leave_it[1.5-False]
a load is taken before the log knows: test/systems/tasks/deliveries/test_loads.py::test_no_load_is_requested_while_the_log_cannot_record_it
a loaded robot bids for another load: test/systems/tasks/deliveries/test_loads.py::test_the_load_of_a_cancelled_task_bars_the_next_until_the_deck_is_empty[actions0-unsigned]
a loaded task is given to another robot: test/systems/tasks/board/test_task_board.py::test_load_is_stranded_with_its_place_and_goes_on_when_the_robot_returns
a lost region is shrunk beside a border: test/safety/test_lane_border.py::test_the_region_of_a_lost_rover_is_not_shrunk_beside_a_line[request_1-False]
a member commits without a prepare quorum: test/agreement/test_byzantine.py::test_protocol_passes_each_scripted_attack[certificate_first]
a member votes for every proposal: test/agreement/test_byzantine.py::test_protocol_passes_each_scripted_attack[one_vote]
a minority is a quorum: test/safety/test_shield_rules.py::test_a_robot_that_receives_everybody_stops_when_their_grants_end[0-12]
a multirotor speeds up at any speed alike: test/robot/test_sudden_stops.py::test_vehicle_stays_near_its_segment[copter_450-8]
a new announcement ends the earlier planes: test/safety/test_planes.py::test_a_robot_keeps_an_older_plane_after_it_has_announced_a_wider_one
a new disk forgets the load: test/systems/tasks/deliveries/test_loads.py::test_a_load_outlasts_its_task_and_a_restart_and_a_task_can_unload_it[True]
a new parking area does not wait for a robot that is cut off: test/systems/site_updates/test_parking_areas.py::test_a_new_area_waits_for_a_robot_that_is_cut_off
a newcomer gets no advertisement of a lost robot: test/worlds/test_returners.py::test_restarted_robot_goes_around_a_failed_robot
a newcomer shrinks the region of a lost robot: test/safety/test_base_case.py::test_robot_that_starts_beside_a_lost_one_does_not_rely_on_its_limit_on_travel
a parcel that many have relayed does not yield: test/network/test_mesh.py::test_a_parcel_that_many_neighbours_have_sent_yields_but_is_not_dropped[8-new]
a path cannot end in the region of a lost drone: test/systems/tasks/surveys/test_survey_days.py::test_drone_whose_pad_a_lost_one_closes_lands_at_the_edge_that_is_nearest_to_the_pad
a patrol does not plan around one lost robot: test/worlds/test_dead_in_the_way.py::test_a_patrol_in_the_open_plans_around_a_single_failed_robot
a placed robot moves at once: test/worlds/test_dead_spots.py::test_a_robot_that_restarts_goes_on_once_all_teammates_have_its_new_position[deaf0-stands0]
a placed robot waits for no teammate: test/worlds/test_dead_spots.py::test_a_robot_that_restarts_goes_on_once_all_teammates_have_its_new_position[deaf1-stands1]
a placement ignores borders: test/safety/test_territory_rules.py::test_holder_that_is_placed_too_near_its_border_retreats_or_stands[0.02-True]
a placement ignores misplaced robots: test/safety/test_base_case.py::test_misplaced_or_uncontrolled_vehicle_counts_for_a_placement_but_stops_no_running_robot[True-misplaced]
a placement ignores position errors: test/safety/test_base_case.py::test_robot_that_is_put_too_close_to_another_stands_and_says_how_far_to_move_it[vague-1.0]
a placement is not checked: test/safety/test_base_case.py::test_robot_that_is_put_too_close_to_a_wall_stands[rover-0.0]
a plane certifies a segment that is too near: test/safety/test_planes.py::test_a_plane_gives_no_certificate_to_a_segment_that_is_too_near_to_it
a plane counts after its end: test/safety/test_planes.py::test_a_plane_counts_only_for_commands_that_end_before_it_does
a plane counts although its robot was placed beyond it: test/safety/test_planes.py::test_a_robot_that_is_placed_beyond_its_plane_counts_where_it_is
a plane is kept without the command timeout: test/safety/test_planes.py::test_the_last_command_of_a_failed_node_keeps_its_plane[1]
a plane may cut the segment: test/safety/test_planes.py::test_a_plane_is_moved_beyond_the_segment_and_the_way_of_the_last_command
a plane may cut the way of the last command: test/safety/test_planes.py::test_a_plane_is_moved_beyond_the_segment_and_the_way_of_the_last_command
a plane need not outlast the command timeout: test/safety/test_lane_border.py::test_a_line_counts_only_for_commands_that_end_before_its_announcement_does
a position error is ignored: test/safety/test_shield_rules.py::test_a_position_error_widens_the_separation
a power-on forgets a local disarm: test/systems/operators/test_power_on.py::test_a_local_disarm_holds_until_a_later_signed_arm[direct]
a primary may propose any value: test/agreement/test_byzantine.py::test_protocol_passes_each_scripted_attack[bound_primary]
a promise ends before the window: test/worlds/test_dead_spots.py::test_a_robot_that_restarts_goes_on_once_all_teammates_have_its_new_position[deaf0-stands0]
a promised area ends without a grant: test/safety/test_promised_areas.py::test_a_promise_binds_for_as_long_as_any_robot_relies_on_it[seeds0]
a promised area has no east side: test/safety/test_promised_areas.py::test_a_robot_stays_in_its_area_and_stands_if_it_is_put_down_outside
a promised area needs no quorum: test/safety/test_promised_areas.py::test_a_promise_binds_for_as_long_as_any_robot_relies_on_it[seeds0]
a promised area outlasts a later sign of life: test/safety/test_promised_areas.py::test_a_promise_binds_for_as_long_as_any_robot_relies_on_it[seeds0]
a proposed value is not validated: test/agreement/test_byzantine.py::test_two_attackers_together_achieve_nothing[forges+forges]
a proposer ignores old names: test/ground_station/gateway/test_swarm_client.py::test_a_robot_with_a_new_disk_learns_old_names_and_events_from_the_others
a real robot starts armed: test/ground_station/fleet/test_safe_defaults.py::test_a_fleet_starts_disarmed_and_its_station_can_sign_a_halt_without_options[direct]
a rectangle believes a pose that has jumped: test/safety/test_rectangle.py::test_a_robot_in_an_aisle_does_not_turn_to_relocalise_when_its_pose_jumps_into_the_open
a rectangle drives onto unseen floor: test/safety/test_rectangle.py::test_a_rover_stops_before_a_wall_that_its_last_scan_has_placed_too_far
a rectangle ignores new returns: test/safety/test_rectangle.py::test_something_that_is_put_on_free_floor_stops_the_rover
a rectangle ignores odometry noise: test/safety/test_rectangle.py::test_a_slow_turn_ends_before_a_mapped_wall_although_all_errors_hide_it[1.0]
a rectangle ignores the heading error: test/safety/test_rectangle.py::test_a_slow_turn_ends_before_a_mapped_wall_although_all_errors_hide_it[1.0]
a rectangle ignores the position error: test/safety/test_rectangle.py::test_a_slow_turn_ends_before_a_mapped_wall_although_all_errors_hide_it[1.0]
a rectangle leaves the floor of its teammates: test/worlds/test_true_bodies.py::test_a_rectangle_stays_where_its_teammates_assume_that_it_moves
a rectangle presumes its circle free in a door: test/safety/test_rectangle.py::test_a_rover_reverses_only_over_floor_that_it_has_seen
a rectangle that keeps its circle ignores what has come near: test/worlds/test_true_bodies.py::test_no_joystick_turns_a_rectangle_into_a_pallet_that_is_put_down_beside_it[keeps its circle]
a rectangle turns although it has no gap: test/worlds/test_true_bodies.py::test_a_rectangle_without_a_gap_to_a_teammate_does_not_even_turn
a rectangle with a blind sector relies on its scans: test/worlds/test_true_bodies.py::test_a_rover_waits_for_a_switched_off_robot_that_its_scans_may_miss[in its blind sector]
a relief counts before the tracking error has decayed: test/safety/test_close_passing.py::test_two_rovers_come_nearer_by_their_reliefs_once_one_asks[asks1-2]
a relief counts beside a drone: test/safety/test_close_passing.py::test_a_drone_and_a_rover_keep_their_full_separation
a remembered scan has no margin across its beams: test/safety/sensing/test_declared_limits.py::test_remembered_scan_allows_for_an_error_across_its_beams
a removal counts at once: test/robot/test_membership_ledger.py::test_a_removed_member_counts_until_a_quorum_has_acknowledged_the_removal
a repeated command runs again: test/agreement/test_sessions.py::test_a_command_that_comes_again_is_answered_but_not_done_again
a repeated order empties another load: test/ground_station/gateway/test_swarm_client.py::test_a_late_repetition_of_empty_leaves_the_next_load_on_board
a repeated order overrides another action: test/ground_station/gateway/test_swarm_client.py::test_reinstate_overrides_only_the_action_that_it_names
a repeated transform counts as fresh: test/robot/test_transform_age.py::test_a_transform_that_repeats_its_stamp_becomes_stale[0.0-True]
a replay makes a direct order new: test/systems/operators/test_power_on.py::test_a_recorded_arm_does_not_start_a_robot_that_has_never_heard_it
a replica goes on after a failed entry: test/robot/test_internal_errors.py::test_an_entry_that_cannot_be_applied_stops_the_robots_and_is_kept_for_a_repaired_program
a replica is current without a read: test/ground_station/gateway/test_swarm_client.py::test_a_lagging_robot_does_not_deny_an_accepted_task[cancel]
a replica judges orders by its folder: test/systems/site_updates/test_replicas.py::test_a_robot_with_a_new_disk_and_the_updated_folder_keeps_to_an_earlier_fence
a replica keeps what a failed entry has changed: test/robot/test_internal_errors.py::test_an_entry_that_most_voters_cannot_apply_is_skipped_by_all_and_stays_so_with_a_repaired_program
a report counts from the start of its author: test/safety/test_restarted_witness.py::test_restarted_robot_doubts_an_old_sign_of_life_unless_its_disk_confirms_it[True]
a report counts from the start of its reader: test/safety/test_restarted_witness.py::test_report_from_before_the_own_earlier_grants_had_expired_does_not_count
a report with doubt locates a robot: test/safety/test_restarted_witness.py::test_robot_passes_a_lost_one_only_on_a_quorum_without_doubt[in doubt]
a reported position error widens no margin: test/robot/test_reported_error.py::test_a_rover_keeps_the_reported_error_from_a_wall_ahead[2.0]
a restart ends a promised area: test/safety/test_promised_areas.py::test_a_robot_that_has_started_stands_until_a_quorum_has_heard_it_or_any_promise_has_expired
a restart ends the doubt about the site: test/systems/site_updates/test_updates_with_faults.py::test_a_robot_that_has_rejoined_and_restarts_unheard_does_not_trust_its_old_walls
a restart presumes the near zone free: test/robot/test_near_zone_store.py::test_restarted_robot_stays_before_what_it_cannot_see_until_a_person_confirms_that_it_is_gone
a restarted robot does not wait for its planes: test/safety/test_lane_border.py::test_a_restarted_rover_does_not_even_turn_until_its_forgotten_line_has_ended
a restarted robot has no doubt: test/safety/test_restarted_witness.py::test_sign_of_life_from_before_the_stored_one_is_doubted
a restarted robot trusts its parking areas: test/systems/site_updates/test_parking_areas.py::test_a_robot_that_was_off_while_an_area_was_added_stands_until_it_has_read_the_log
a restarted rover does not wait for its border: test/safety/test_lane_border.py::test_a_restarted_rover_does_not_even_turn_until_its_forgotten_line_has_ended
a return place constrains nothing: test/safety/test_territory_rules.py::test_a_robot_stays_in_range_of_the_place_to_which_its_neighbour_returns
a return times out during a radio outage: test/systems/tasks/surveys/test_survey_days.py::test_returning_drone_waits_out_a_radio_outage_unless_its_battery_is_at_the_reserve[0.26-True]
a returned fix is trusted at once: test/vehicles/test_error_bound.py::test_report_between_a_returned_fix_and_the_next_tick_keeps_the_drone_stopped
a returning voter campaigns: test/systems/shared_log/test_fleet_log.py::test_forced_log_continues_from_the_best_copy_and_fences_the_returning_voter
a robot admits itself: test/robot/test_membership_ledger.py::test_a_robot_that_returns_is_a_member_only_once_it_is_admitted
a robot delivers a load that was taken off: test/systems/tasks/deliveries/test_loads.py::test_a_task_whose_load_was_taken_off_fails_instead_of_delivering_nothing
a robot does not wait after its lease has lapsed: test/safety/test_shield_rules.py::test_a_robot_whose_lease_has_lapsed_waits_until_the_reports_of_its_silence_have_expired
a robot drives by itself the path that its controller has aborted: test/robot/test_delegation.py::test_a_robot_does_not_drive_the_last_metre_of_a_path_that_its_controller_has_aborted
a robot drives off during an action: test/systems/tasks/deliveries/test_loads.py::test_a_cancel_aborts_the_action_and_the_robot_stands_until_the_answer[True-a]
a robot forgets that it left: test/robot/test_membership.py::test_a_robot_that_has_left_restarts_as_a_joiner
a robot gives up a door in a dead spot: test/systems/zones/test_zone_coverage.py::test_a_robot_keeps_the_door_for_its_way_back_and_nobody_reports_it_lost
a robot goes on before its mark is durable: test/robot/test_near_zone_store.py::test_nothing_enters_the_zone_before_the_mark_is_durable
a robot grants one that its disk calls silent: test/safety/test_restarted_witness.py::test_robot_that_returns_gets_no_grant_while_the_disk_may_say_that_it_is_silent[slow]
a robot ignores its own planes: test/safety/test_planes.py::test_a_robot_keeps_an_older_plane_after_it_has_announced_a_wider_one
a robot judges its speed by the zones of the old site: test/systems/zones/test_speed_limits.py::test_the_limits_of_a_new_site_count_as_met_only_after_a_look_at_its_zones
a robot keeps the vote of a computer: test/systems/shared_log/test_computers.py::test_a_robot_takes_the_vote_while_the_computer_reboots_and_gives_it_back
a robot keeps the walls that block the radio: test/systems/site_updates/test_site_dependants.py::test_a_robot_that_has_switched_equals_one_that_was_built_for_the_site[rectangles with scanners]
a robot moves before it is admitted: test/safety/test_shield.py::test_a_stop_overrules_the_request[reason1]
a robot moves on a link without an echo: test/safety/test_shield_rules.py::test_a_robot_that_receives_everybody_stops_when_their_grants_end[1-6]
a robot moves unheard for ever: test/worlds/test_dead_spots.py::test_a_robot_without_contact_stops_in_time_and_a_joystick_fetches_it_slowly
a robot moves without a lease: test/safety/test_shield_rules.py::test_a_robot_that_receives_everybody_stops_when_their_grants_end[0-12]
a robot off the floor moves: test/safety/test_teammate_rule.py::test_a_robot_outside_the_fence_does_not_move_where_teammates_expect_none
a robot on board answers a static peer: test/dds/test_reach.py::test_a_static_peer_reaches_no_node_of_a_robot_which_drives_only_a_base_on_board[dds]
a robot pairs inside the separation: test/worlds/test_dead_spots.py::test_robots_that_are_closer_than_the_separation_when_the_radio_returns_do_not_pair
a robot pairs without a promise: test/worlds/test_dead_spots.py::test_both_robots_keep_the_separation_constraint_for_a_window_after_either_was_paired[mute_s]
a robot proposes orders that are already committed: test/ground_station/gateway/test_swarm_client.py::test_a_follower_keeps_working_during_a_stream_of_orders
a robot reports a site that it has not stored: test/systems/site_updates/test_updates_with_faults.py::test_a_full_disk_leaves_the_old_version_in_force_until_it_has_room
a robot reports the joint stage before it obeys both sites: test/systems/site_updates/test_updates.py::test_a_robot_first_leaves_what_an_update_closes[keep-out area]
a robot starts without a confirmed view: test/robot/test_roll_call.py::test_robots_that_leave_their_start_all_know_each_other
a robot stays below a descending drone: test/worlds/test_landings.py::test_the_column_below_a_failsafe_landing_is_cleared[-failures0]
a robot switches to a site that it does not meet: test/systems/site_updates/test_updates.py::test_a_robot_first_leaves_what_an_update_closes[keep-out area]
a robot takes the whole gap: test/safety/test_teammate_rule.py::test_both_nodes_may_fail_at_full_speed
a robot that is behind keeps asking for reads: test/systems/shared_log/test_reads_while_behind.py::test_reads_that_cannot_be_served_are_asked_for_rarely[500-6]
a robot that keeps failing stays in service: test/systems/tasks/deliveries/test_loads.py::test_a_broken_robot_leaves_service_and_no_order_fails[False-3]
a robot that meets its first speed limit counts as at rest: test/systems/site_updates/test_updates.py::test_a_limit_comes_into_force_only_after_a_fast_robot_has_slowed_down[zones0]
a robot that was retired by force stays away: test/worlds/test_true_bodies.py::test_robots_allow_for_a_retired_robot_that_never_heard_of_it_and_is_a_quorum_by_itself
a robot turns in a shut door: test/systems/zones/test_door_requests.py::test_a_robot_that_is_put_down_against_a_shut_door_does_not_even_turn
a robot with holes vouches for names: test/systems/tasks/board/test_history.py::test_a_robot_that_lacks_endings_vouches_for_no_name
a robot without a link stays where it is: test/worlds/test_known_contacts.py::test_link_that_was_taut_before_an_outage_forms_again[0]
a robot without a quorum ignores one that had shut down: test/worlds/test_dead_spots.py::test_a_robot_in_a_dead_spot_allows_for_one_that_had_shut_down_and_is_admitted_again
a robot without its gap keeps its speed: test/safety/test_teammate_rule.py::test_a_wall_hides_no_teammate_if_it_is_mapped_or_has_no_gap[True-None-0.17-pace3]
a robot's ROS graph reaches the network by default: test/ros/test_confinement.py::test_a_node_stays_on_board_unless_its_parameters_or_its_stored_folder_say_otherwise[given0-GraphReach.ON_BOARD-GraphReach.NETWORK]
a rover adopts a border that its body crosses: test/safety/test_lane_border.py::test_a_rover_adopts_no_line_that_its_body_may_reach
a rover drives along a wall while its error grows: test/robot/test_reported_error.py::test_a_rover_whose_error_outgrows_an_aisle_stops_until_it_is_resumed[alone]
a rover may land blind: test/safety/test_columns.py::test_rover_never_moves_without_its_lease
a rover may stray a little farther off the floor in every tick: test/safety/test_tolerances.py::test_slow_commands_take_a_rover_off_the_floor_of_its_teammates_only_once
a rover speeds up beside another: test/safety/test_close_passing.py::test_a_deaf_rover_stays_slow_since_another_may_have_used_its_relief
a rover swings at its station when its way out is blocked: test/worlds/test_true_bodies.py::test_a_docked_rectangle_that_another_robot_keeps_from_backing_out_waits_without_swinging
a rover takes back a relief that it has announced: test/safety/test_close_passing.py::test_a_rover_stays_slow_while_a_distant_one_can_still_rely_on_its_relief
a rover that passes closely keeps its full speed: test/safety/test_close_passing.py::test_two_rovers_come_nearer_by_their_reliefs_once_one_asks[asks1-2]
a rover that starts alone reverses: test/safety/test_shield.py::test_a_rover_that_starts_alone_does_not_reverse_to_its_setpoint
a run of returns spans any gap: test/safety/test_teammate_rule.py::test_a_teammate_beside_an_unmapped_wall_is_no_part_of_it
a running robot ignores a placement beside it: test/safety/test_base_case.py::test_running_robot_stands_if_another_appears_closer_than_its_tracking_error_explains[1.5-True]
a scan of any age allows a command: test/safety/test_teammate_rule.py::test_an_old_scan_allows_no_command
a scanner shows a robot of any height: test/worlds/test_true_bodies.py::test_a_rover_waits_for_a_switched_off_robot_that_its_scans_may_miss[below its scan plane]
a silent computer may be in a parking area: test/systems/shared_log/test_computers.py::test_a_silent_computer_closes_no_parking_area
a silent holder is where it was last heard: test/systems/zones/test_capacity.py::test_a_holder_that_falls_silent_on_its_way_in_keeps_its_place
a silent robot counts as stationary at once: test/safety/test_motion_lease.py::test_a_lost_robot_counts_as_stationary_only_if_a_quorum_reports_it_silent[False]
a simulated robot commands a driver that starts later: test/ros/sim/test_foreign_subscribers.py::test_a_simulated_robot_ends_when_a_driver_appears
a simulation keeps the user's peers: test/run/test_environment.py::test_a_simulation_keeps_only_the_users_domain
a simulation starts beside a driver: test/ros/sim/test_foreign_subscribers.py::test_a_run_does_not_start_beside_a_driver
a skipped order halts no robot: test/robot/test_internal_errors.py::test_a_skipped_order_halts_the_robots_until_an_operator_resumes_them
a slow snapshot causes an election: test/agreement/test_pipeline.py::test_stall_of_all_members_causes_no_election
a speed limit allows for no braking: test/systems/zones/test_speed_limits.py::test_no_commands_and_no_failure_of_the_node_make_a_vehicle_too_fast[seeds0]
a speed limit applies to the centre: test/systems/zones/test_speed_limits.py::test_no_source_of_motion_exceeds_a_limit[kinematic-mission-ideal]
a speed limit expects no turn: test/systems/zones/test_speed_limits.py::test_a_rover_that_turns_towards_a_zone_at_full_speed_has_slowed_down[braking]
a speed limit forgets the command timeout: test/systems/zones/test_speed_limits.py::test_no_commands_and_no_failure_of_the_node_make_a_vehicle_too_fast[seeds0]
a speed limit forgets the last commands: test/systems/zones/test_speed_limits.py::test_the_gate_brakes_a_vehicle_that_its_own_commands_have_made_too_fast
a speed limit ignores the corners: test/systems/zones/test_speed_limits.py::test_the_gate_applies_a_limit_for_the_body_to_the_corners_of_a_turning_rectangle
a stale fencing token is admitted: test/agreement/test_lease.py::test_gate_rejects_stale_tokens
a stated load ends with its task: test/systems/tasks/deliveries/test_loads.py::test_what_a_task_leaves_on_board_follows_from_the_executor_and_outlasts_a_restart[actions0-answers0-a]
a sweep has no seam: test/safety/test_teammate_rule.py::test_a_thin_post_can_be_a_teammate_only_at_the_seam_of_the_sweep[-9.9-True]
a sweep ignores braking: test/safety/test_rectangle.py::test_a_vehicle_whose_node_dies_stays_within_the_travel_of_its_last_command[True]
a sweep ignores reversing: test/safety/test_rectangle.py::test_the_sweep_contains_the_body_for_any_order_of_driving_and_turning
a sweep ignores the age of the odometry: test/safety/test_rectangle.py::test_old_odometry_adds_the_way_since_it_was_measured
a sweep ignores the arcs between its headings: test/safety/test_rectangle.py::test_the_sweep_contains_the_body_for_any_order_of_driving_and_turning
a sweep ignores the command timeout: test/safety/test_rectangle.py::test_a_vehicle_whose_node_dies_stays_within_the_travel_of_its_last_command[True]
a system gets the live parts: test/robot/test_read_only.py::test_system_reaches_no_writable_part_of_the_shield
a take-off ignores where a lost drone may be: test/systems/tasks/surveys/test_survey_days.py::test_drone_with_a_new_battery_does_not_take_off_where_a_lost_one_may_be
a task holder acts without a lease: test/systems/tasks/deliveries/test_task_actions.py::test_the_lease_of_a_task_ends_by_the_holders_own_clock
a task update needs no token: test/systems/tasks/board/test_task_board.py::test_former_holder_cannot_finish_a_task_even_if_it_holds_it_again
a task's data is rounded: test/ground_station/gateway/test_gateway_http.py::test_the_numbers_in_the_data_keep_their_digits
a teammate is only as wide as it shows: test/worlds/test_true_bodies.py::test_a_tall_rover_docks_without_touching_a_low_one_that_is_wider_than_it_shows
a territory dates from its claim: test/safety/test_territory_rules.py::test_a_claim_is_held_only_once_it_is_granted_and_dates_from_then
a territory grows by narrowing: test/safety/test_territory_rules.py::test_a_territory_can_only_be_narrowed[2.5-False]
a tie is a quorum: test/robot/test_membership_ledger.py::test_only_the_half_with_the_first_robot_is_a_quorum
a timeout frees a territory: test/safety/test_territory_rules.py::test_the_border_of_a_silent_holder_stays_a_wall
a title to a dock has no end: test/systems/squads/test_ownership.py::test_a_permit_ends_with_the_ownership_of_its_dock_although_it_is_renewed
a user's command accelerates a drone at once: test/robot/test_sudden_stops.py::test_drone_under_a_users_command_can_stop_at_any_moment_of_its_acceleration[8]
a view change omits its certificate: test/agreement/test_byzantine.py::test_protocol_passes_each_scripted_attack[bound_primary]
a voter with a log is forgotten between its vote requests: test/systems/shared_log/test_fleet_log.py::test_log_names_a_repair_that_works_if_most_voters_run_with_new_disks[1]
a wide blind sector counts as a post: test/worlds/test_true_bodies.py::test_scanners_see_all_round_only_if_they_leave_no_sector_in_which_a_robot_can_hide[scanner3-False]
advertisements of any epoch count: test/safety/test_topology_control.py::test_link_graph_stays_connected_while_links_change[1]
an action begins on the way: test/systems/tasks/deliveries/test_loads.py::test_an_action_begins_at_rest_and_gets_the_data_and_the_name_of_the_place
an action counts as published once it is durable: test/flight_record/test_flight_replay.py::test_a_look_at_the_disk_between_two_ticks_does_not_shift_the_answers_of_the_next
an allowance is granted in every tick: test/safety/test_tolerances.py::test_a_rover_that_backs_out_along_a_station_comes_nearer_to_it_only_once
an arm from before the power-on starts a robot: test/systems/operators/test_power_on.py::test_an_arm_from_before_the_power_on_starts_no_robot[direct]
an echo has four reports at most: test/safety/test_motion_lease.py::test_the_echo_passes_on_many_different_reports
an entry that has taken effect is skipped: test/robot/test_internal_errors.py::test_an_entry_that_cannot_be_applied_stops_the_robots_and_is_kept_for_a_repaired_program
an expired lease admits to a zone: test/systems/zones/test_capacity.py::test_a_holder_does_not_enter_once_its_lease_has_expired
an external controller may drive against a lane: test/robot/test_delegation.py::test_a_controller_cannot_drive_against_a_lane
an idle robot keeps pushing towards its start: test/systems/tasks/test_task_runs.py::test_idle_robot_that_is_stuck_on_the_way_to_its_start_stops_trying
an idle rover parks in the way into a station: test/systems/tasks/deliveries/test_stations.py::test_an_idle_rover_that_starts_at_the_entrance_parks_elsewhere
an internal error in the tick does not stop the robot: test/robot/test_internal_errors.py::test_a_system_that_fails_once_in_the_tick_stops_the_robot_until_its_restart[begin]
an interrupted action counts as not begun: test/systems/tasks/deliveries/test_loads.py::test_after_a_restart_in_mid_action_the_executor_tells_what_has_happened[False-False-failed-1]
an invalid beam counts as free: test/safety/test_shield_rules.py::test_a_robot_moves_only_into_space_that_valid_beams_of_a_recent_scan_have_shown[nan-0-False]
an invisible teammate goes unnoticed: test/worlds/test_dead_spots.py::test_a_robot_that_looks_through_a_teammate_says_so_and_stands_without_the_radio
an obstacle without a height is 3 m high: test/scenario/test_unknown_heights.py::test_robots_and_their_radio_take_it_for_higher_than_the_altitude_band
an old order empties a later load: test/systems/tasks/deliveries/test_loads.py::test_the_load_of_a_cancelled_task_bars_the_next_until_the_deck_is_empty[actions0-unsigned]
an old scan stays current: test/safety/test_shield_rules.py::test_a_robot_moves_only_into_space_that_valid_beams_of_a_recent_scan_have_shown[5.0-60-False]
an old state outlasts a shutdown: test/safety/test_restarted_witness.py::test_place_of_a_clean_shutdown_replaces_an_older_state
an order from before the landing arms a drone: test/robot/test_arm_orders.py::test_an_order_counts_only_if_it_is_newer_than_the_last_landing
an order to arm lasts for two minutes: test/robot/test_arm_orders.py::test_an_order_is_valid_for_ten_seconds
an unconfirmed picture counts: test/systems/tasks/surveys/test_retakes.py::test_pictures_beside_a_lane_replace_its_own_only_if_they_exist_and_show_its_whole_strip
an unstored release hides its territory: test/safety/test_territory_rules.py::test_a_claim_that_overlaps_another_is_held_only_once_the_release_of_that_is_stored
an update opens a parking area with a robot in it: test/systems/site_updates/test_parking_areas.py::test_a_parking_area_stays_closed_until_the_robot_in_it_has_started
another log is reported at once: test/agreement/test_log_identity.py::test_no_member_reports_another_log_that_is_set_aside_promptly
any announced border certifies: test/safety/test_lane_border.py::test_it_keeps_its_separation_from_one_that_announces_no_line_or_another[heard1]
any answer opens a door: test/systems/zones/test_door_requests.py::test_only_a_plain_answer_to_its_key_lets_a_robot_enter[result1]
any chunk of a bundle is accepted: test/network/test_gossip.py::test_a_wrong_length_index_or_proof_is_reported_as_forgery[change2]
any copy is recovered: test/systems/shared_log/test_fleet_log.py::test_forced_log_continues_from_the_best_copy_and_fences_the_returning_voter
any link with a witness is released: test/safety/test_topology_control.py::test_ends_that_disagree_about_walls_stay_connected_only_if_they_advertise_their_marks[True]
any picture beside a lane replaces its own: test/systems/tasks/surveys/test_retakes.py::test_pictures_beside_a_lane_replace_its_own_only_if_they_exist_and_show_its_whole_strip
any program counts as a joystick: test/worlds/test_true_bodies.py::test_only_the_takeover_input_lifts_the_stop_out_of_contact
any resume confirms the near zone: test/robot/test_near_zone_store.py::test_resume_that_ends_a_halt_confirms_nothing
anybody may update the site: test/systems/site_updates/test_updates_with_faults.py::test_robots_refuse_the_signature_of_a_commander[2]
assumed brakes allow the full speed: test/scenario/test_assumed_brakes.py::test_a_cart_with_the_weakest_brakes_stays_clear_of_a_wall[joystick]
blocked robots take no turns to stop: test/robot/test_time_slicing.py::test_unblocked_robot_never_stops_and_an_announced_stop_is_kept
both robots of a pair win the tie: test/safety/test_drones_out_of_contact.py::test_both_fly_on_if_the_first_keeps_the_tie_on_the_ground
checksums ignore the data: test/agreement/test_storage.py::test_an_altered_row_is_named_and_refused[UPDATE log SET data = x'93010161' WHERE place = 2-entry 2]
commands are forgotten before old odometry shows them: test/safety/test_rectangle.py::test_the_travel_covers_every_command_that_old_odometry_cannot_show[0.5]
corners keep their speed among people: test/worlds/test_true_bodies.py::test_a_rectangle_that_spins_has_slowed_its_corners_when_a_person_reaches_them
creep mode ends beside unseen floor: test/safety/test_rectangle.py::test_creep_mode_lasts_while_the_walls_are_in_a_blind_sector
creep mode ends without room: test/safety/test_rectangle.py::test_a_robot_that_restarts_in_an_aisle_lets_no_controller_spin_it
direct orders are not stored: test/systems/operators/test_power_on.py::test_an_armed_robot_goes_on_after_a_crash_of_its_node[direct]
each vote counts twice: test/agreement/test_byzantine.py::test_what_one_honest_member_delivers_all_do[0]
elections never time out apart: test/agreement/test_raft_rules.py::test_no_campaign_before_the_election_timeout
entries of another log are accepted: test/agreement/test_log_identity.py::test_a_lone_old_log_is_set_aside_whole_and_its_member_joins
every link through walls counts as short: test/safety/test_shield_rules.py::test_a_link_that_is_too_long_to_pass_a_wall_keeps_its_line_of_sight
every mapped wall counts as the station: test/safety/test_rectangle.py::test_in_a_corridor_a_rover_keeps_its_margin_from_a_mapped_wall_that_is_not_the_station
every way out of a corridor recedes from the station: test/safety/test_tolerances.py::test_a_rover_that_backs_out_along_a_station_comes_nearer_to_it_only_once
every world has stacked flight: test/safety/test_columns.py::test_drone_passes_above_a_rover_only_with_stacked_flight[False]
frames with unknown territories are used: test/safety/test_territories.py::test_an_invalid_territory_is_not_stored_and_its_senders_frames_do_not_count[invalid0]
freshness counts from the last request: test/systems/operators/test_authority.py::test_correct_gate_passes_the_scripted_scenario
goals above each other need no stacked flight: test/safety/test_columns.py::test_world_that_needs_stacked_flight_is_refused_until_it_has_the_key[goals]
joiners vote: test/robot/test_membership_ledger.py::test_a_joiner_has_no_vote_but_counts_against_a_group_that_misses_it
lent power is still used: test/optimization/test_lent_power.py::test_lent_power_is_used_again_only_after_the_promise_has_ended
line of sight ignores the tails: test/safety/test_shield_rules.py::test_a_robot_does_not_move_towards_a_wall_that_a_possible_link_touches[0.0-1.25-False]
line of sight trusts old data: test/safety/test_shield_rules.py::test_a_robot_does_not_move_towards_a_wall_that_a_possible_link_touches[2.0-0.0-False]
links constrain nothing: test/safety/test_shield_rules.py::test_a_robot_stops_at_the_end_of_its_link
missing joiners are ignored: test/robot/test_membership_ledger.py::test_a_joiner_has_no_vote_but_counts_against_a_group_that_misses_it
multirotors do not pass at another level: test/systems/right_of_way/test_levels.py::test_flyers_pass_over_each_other_where_there_is_height[0]
new entries outpace repairs: test/systems/shared_log/test_large_log.py::test_followers_catch_up_although_new_commands_could_take_the_whole_budget
new walls do not wait for a failed robot that is declared away: test/systems/site_updates/test_updates_with_faults.py::test_new_walls_wait_for_a_failed_robot_that_is_declared_away_until_it_is_retired
new walls do not wait for a robot that drives by its scans: test/systems/site_updates/test_updates_with_faults.py::test_new_walls_wait_for_a_robot_that_could_restart_unheard_and_drive_by_its_scans[crash_s-change1-1]
no pictures from the edge of a closed space: test/systems/tasks/surveys/test_photographing.py::test_space_around_a_lost_drone_is_photographed_from_its_edge
no robot goes ahead of another: test/systems/right_of_way/test_priorities.py::test_robot_overtakes_others_but_none_that_escapes[False]
no teammate hides in a shadow: test/safety/test_teammate_rule.py::test_robots_meet_at_a_blind_corner_without_touching
one clock sets the time of the log: test/agreement/test_clocks.py::test_time_reports_are_not_journalled_and_change_nothing_else
one folder changes the site: test/systems/site_updates/test_folders.py::test_a_new_site_needs_most_of_the_robots_that_are_not_away
one grant counts as that of a quorum: test/safety/test_restarted_witness.py::test_robot_counts_its_travel_from_a_grant_of_the_neighbour_or_of_a_quorum
one liar too few is trimmed: test/consensus/test_resilient.py::test_extremes_are_discarded_on_each_side_of_the_own_value
one voter's failure skips an entry: test/robot/test_internal_errors.py::test_a_leader_that_alone_cannot_apply_an_entry_gives_way
only departures are merged: test/robot/test_membership_ledger.py::test_a_ledger_that_learns_of_a_departure_also_learns_of_the_return_before_it
other content counts as a repetition: test/ground_station/gateway/test_swarm_client.py::test_a_repetition_returns_the_state_and_other_content_is_a_conflict
own links near walls rank higher: test/safety/test_topology_control.py::test_link_graph_stays_connected_with_walls_and_relaying[0]
parking areas stay open for a robot with a state: test/worlds/test_known_contacts.py::test_running_rover_keeps_out_of_the_parking_area_to_which_another_is_carried[0]
people do not walk: test/safety/test_shield_rules.py::test_the_speed_among_people_lets_the_robot_slow_down_before_one_arrives[0.2]
raft acknowledges before it stores: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[forgotten_entry]
raft acknowledges before the entries are durable: test/agreement/test_write_behind.py::test_a_vote_and_an_acknowledgement_leave_only_once_they_are_durable
raft appends without comparing the previous term: test/agreement/test_raft_rules.py::test_append_with_a_missing_previous_entry_is_rejected[previous1]
raft changes members before its term has a commit: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[change_in_new_term]
raft commits an older term by counting: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[figure_8]
raft commits more than was compared: test/agreement/test_raft_rules.py::test_nothing_is_committed_beyond_what_the_message_covers
raft counts a vote as often as it arrives: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[vote_twice]
raft counts a vote from another disk: test/agreement/test_raft_rules.py::test_a_candidate_counts_only_votes_from_registered_disks[99-False]
raft counts a vote of an older term: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[old_vote]
raft counts an answer of an older term: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[old_answer]
raft counts learners: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[learners_answer]
raft cuts the log without a conflict: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[old_append]
raft forgets its vote in a crash: test/agreement/test_raft_rules.py::test_a_vote_in_a_term_that_is_stored_already_is_persisted_too
raft founds a log with a majority: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[lost_disk_and_a_late_one]
raft keeps a configuration that was cut off: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[cut_configuration]
raft lease counts from the answer: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[late_answer]
raft lease is broken by a candidate of the same term: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[candidate_of_same_term]
raft lease is broken by any candidate: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[candidate_in_lease]
raft lease is forgotten in a crash: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[candidate_after_restart]
raft lease outlasts the election timeout: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[deposed_reader]
raft lease outlives a transfer: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[late_transfer]
raft overlaps membership changes: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[two_changes]
raft puts the newest configuration into a snapshot: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[snapshot_configuration]
raft reads before its term has a commit: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[reader_without_commit]
raft reads without asking anybody: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[deposed_reader]
raft votes before the vote is durable: test/agreement/test_write_behind.py::test_a_vote_and_an_acknowledgement_leave_only_once_they_are_durable
raft votes for any log: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[forgotten_entry]
raft votes twice in a term: test/agreement/test_mutants.py::test_unmutated_raft_passes_the_scene[figure_8]
raft votes without its disk: test/agreement/test_raft_rules.py::test_a_voter_votes_only_with_its_registered_disk[99-False]
random 1.01: test/robot/test_membership.py::test_others_wait_for_a_robot_that_nobody_has_heard_until_it_is_declared_away
random 1.02: test/safety/test_territories.py::test_a_frame_counts_only_once_the_senders_table_is_durable
random 1.03: test/safety/test_cylinder.py::test_drones_that_chase_each_other_keep_their_distance
random 1.04: test/safety/sensing/test_seen_space.py::test_a_wire_that_only_some_scans_hit_is_remembered[10-True]
random 1.05: test/safety/test_shield_rules.py::test_a_report_of_silence_counts_only_if_it_is_later_than_the_end_of_the_lease[1-False]
random 1.07: test/safety/test_shield.py::test_a_stop_overrules_the_request[reason0]
random 1.08: test/safety/test_sight_cells.py::test_a_cell_within_the_other_robots_own_clearance_does_not_hold_the_link
random 1.09: test/safety/test_wall_pieces.py::test_distance_in_2d_matches_shapely
random 1.10: test/robot/test_shared_views.py::test_a_scanner_whose_minimum_range_ends_at_the_body_shares_its_view
random 1.11: test/safety/test_motion_lease.py::test_a_lost_robot_counts_as_stationary_only_if_a_quorum_reports_it_silent[False]
random 1.12: test/safety/test_shield_rules.py::test_a_drone_stays_in_its_altitude_band[-1.0-1.0]
random 1.13: test/systems/operators/test_arming.py::test_a_robot_that_was_never_armed_stands[rover]
random 1.14: test/robot/test_robot_parts.py::test_a_robot_stays_out_of_the_fleet_only_if_it_is_both_retired_and_gone[True-False]
random 1.15: test/robot/test_system.py::test_constraint_of_a_component_bounds_the_speed_along_its_direction
random 1.16: test/robot/test_slow_disk.py::test_a_rover_that_cannot_store_replay_counters_blames_its_disk_and_not_the_radio
random 1.17: test/robot/test_body.py::test_parked_drone_counts_as_grounded_despite_altitude_drift[0.3-True]
random 1.18: test/robot/test_pose_monitor.py::test_slowly_turning_vehicle_is_blocked_if_it_ignores_a_turn_below_its_maximum_rate
random 1.19: test/robot/test_pose_monitor.py::test_rover_at_an_unmapped_obstacle_pauses_and_goes_on_once_it_is_gone[wheels stall-rover]
random 1.20: test/robot/test_arm_orders.py::test_a_robot_does_not_cruise_before_its_life_cycle_says_so
random 1.21: test/robot/test_pass_through.py::test_step_to_the_speed_limit_is_corrected_once_and_never_upwards
random 1.22: test/robot/test_robot_parts.py::test_the_name_of_a_robot_is_drawn_above_its_body
random 1.23: test/robot/test_link_sight.py::test_one_unseen_cell_obstructs_a_link_only_where_it_lies[on the link]
random 1.24: test/robot/test_response_monitor.py::test_robot_stops_for_a_growing_delay_and_resumes_when_it_has_gone[px4_quad]
random 1.25: test/agreement/test_raft_rules.py::test_no_campaign_before_the_election_timeout
random 1.26: test/agreement/test_lease.py::test_a_client_uses_only_renewals_since_its_first_tick
random 1.27: test/agreement/test_log_identity.py::test_one_exchange_of_claims_with_the_prevailing_leader_sets_an_old_log_aside
random 1.28: test/agreement/test_byzantine.py::test_two_attackers_together_achieve_nothing[silent+silent]
random 1.29: test/agreement/test_byzantine.py::test_a_prepare_vote_without_its_proposal_is_not_counted
random 1.30: test/agreement/test_byzantine.py::test_message_counts_are_those_of_the_formulas[4-36-24]
random 1.31: test/agreement/test_byzantine.py::test_message_counts_are_those_of_the_formulas[4-36-24]
random 1.32: test/agreement/test_raft_rules.py::test_congestion_holds_snapshot_chunks_back_until_it_clears
random 1.33: test/agreement/test_pipeline.py::test_overtaking_batch_waits_and_is_repeated_at_once
random 1.34: test/agreement/test_semaphore.py::test_malformed_request_or_unknown_resource_returns_zero
random 1.35: test/agreement/test_byzantine.py::test_message_counts_are_those_of_the_formulas[4-36-24]
random 1.36: test/agreement/test_pipeline.py::test_full_queue_and_oversized_command_are_rejected
random 1.37: test/systems/tasks/test_task_rounds.py::test_rover_serves_a_stop_within_range_without_a_round
random 1.38: test/systems/tasks/surveys/test_surveying.py::test_drone_holds_the_altitude_faces_along_the_lanes_and_triggers_by_distance
random 1.39: test/systems/tasks/board/test_task_validation.py::test_bad_task_is_refused_in_the_file_and_at_submission[content0-.stops[0].at_m is [4.5, 3], inside obstacles[0]]
random 1.40: test/systems/tasks/deliveries/test_task_actions.py::test_the_timeline_of_a_run_covers_each_robot_from_start_to_end
random 1.41: test/systems/tasks/surveys/test_lanes.py::test_an_area_narrower_than_the_swath_has_one_lane_along_its_middle
random 1.42: test/systems/tasks/test_task_runs.py::test_verdict_rejects_a_task_that_only_the_log_has_as_done
random 1.44: test/systems/operators/test_signed_tasks.py::test_endings_finds_and_stranded_loads_are_journalled_alike_from_a_snapshot_too
random 1.45: test/systems/tasks/surveys/test_lanes.py::test_a_rectangle_is_swept_back_and_forth
random 1.46: test/systems/tasks/deliveries/test_task_actions.py::test_a_load_is_requested_only_after_the_log_has_recorded_it
random 1.47: test/systems/tasks/test_task_rounds.py::test_rover_leaves_the_others_for_a_stop_beyond_the_links_and_serves_it
random 1.48: test/systems/tasks/board/test_task_board.py::test_first_find_ends_a_search_but_no_survey
ready votes do not spread: test/agreement/test_byzantine.py::test_what_one_honest_member_delivers_all_do[0]
robots avoid the position in a computer's frames: test/systems/shared_log/test_computers.py::test_rovers_deliver_to_the_position_in_the_frames_of_the_computer[file]
robots do not follow their planned course: test/worlds/test_traffic.py::test_all_arrive_where_only_one_fits[0-door]
robots do not keep right: test/worlds/test_close_quarters.py::test_six_crazyflies_trade_places_without_stalling_in_the_middle[0]
robots do not squeeze past each other: test/worlds/test_traffic.py::test_two_robots_pass_in_a_corridor_wherever_they_meet[7.0]
robots that meet head on do not step aside: test/motion/deadlock/test_right_hand_rule.py::test_blocked_robot_turns_right_and_returns_when_free[0]
robots wait for a computer's position: test/systems/shared_log/test_computers.py::test_a_robot_has_a_quorum_with_the_computer_and_none_without[partner0-True]
roles are fresh without a read: test/systems/operators/test_authority.py::test_a_robot_that_has_just_started_denies_and_says_why
roles never become stale: test/systems/operators/test_authority.py::test_a_view_is_fresh_from_the_question_on_for_so_many_ticks
roles stay fresh twice as long: test/systems/operators/test_authority.py::test_a_view_is_fresh_from_the_question_on_for_so_many_ticks
rovers do not line up at a station: test/systems/tasks/deliveries/test_stations.py::test_a_rover_queues_beside_the_way_out_and_says_for_whom_it_waits
rovers take no lanes: test/worlds/test_close_quarters.py::test_two_rectangles_keep_right_and_pass_without_stopping[3.2-0.0-0.0]
scans constrain nothing: test/safety/test_shield_rules.py::test_a_robot_moves_only_into_space_that_valid_beams_of_a_recent_scan_have_shown[nan-0-False]
separation trusts old data: test/safety/test_shield_rules.py::test_old_data_ends_the_freedom_to_approach_a_robot_and_to_leave_it[1.5-False]
sessions are left out of snapshots: test/agreement/test_sessions.py::test_a_snapshot_remembers_what_was_done
shared views hide the shadows: test/robot/test_shared_views.py::test_an_old_view_frees_nothing
sidestepping has no budget: test/worlds/test_laws.py::test_sidestepping_ends_and_the_verdict_says_that_it_has_turned_the_law
slow commands creep on a frozen pose: test/robot/test_pose_monitor.py::test_parked_rover_does_not_creep_on_a_frozen_pose
snapshot chunks are repeated under congestion: test/agreement/test_raft_rules.py::test_congestion_holds_snapshot_chunks_back_until_it_clears
teammates count as stationary obstacles: test/safety/test_teammate_rule.py::test_robots_that_drive_at_each_other_come_close_without_touching
teammates expect no rectangle in a passage: test/safety/test_teammate_rule.py::test_a_rectangle_may_hide_in_a_door_that_its_circle_does_not_fit
the altitude band has no ceiling: test/safety/test_shield_rules.py::test_a_drone_stays_in_its_altitude_band[1.0-3.0]
the ceiling ignores the altitude of the tail: test/safety/test_terrain.py::test_tail_that_is_still_high_keeps_the_setpoint_from_leading_it_over_a_drop
the ceiling is measured from the highest ground: test/safety/test_terrain.py::test_drone_stops_at_a_drop_and_goes_on_once_it_has_descended
the driver ignores switches: test/vehicles/test_cancelled_orders.py::test_safety_switch_counts_although_the_autopilot_would_arm[SimulatedArduPilot]
the driver retries after a refusal: test/vehicles/test_cancelled_orders.py::test_repair_does_not_start_the_motors[before the order-refuse-refused-SimulatedArduPilot]
the ends of a link have more room: test/safety/test_sight_cells.py::test_no_move_brings_a_possible_link_within_its_margin_of_a_wall
the fallback of separation ignores the other tail: test/safety/test_shield_rules.py::test_a_robot_that_is_too_near_a_segment_approaches_neither_of_its_ends
the filter has no speed limit: test/safety/test_constraints.py::test_the_result_is_within_the_speed_limit_however_fast_the_request
the floor ignores the altitude of the tail: test/safety/test_terrain.py::test_tail_that_is_still_low_keeps_the_setpoint_from_leading_it_over_an_edge
the gate checks no turn beside what has come near: test/worlds/test_true_bodies.py::test_no_joystick_turns_a_rectangle_into_a_pallet_that_is_put_down_beside_it[uses passages]
the gate forgets its commands: test/safety/test_rectangle.py::test_a_command_that_has_not_taken_effect_counts_as_momentum
the gate ignores a lane border: test/safety/test_lane_border.py::test_no_command_that_passes_the_gate_takes_the_body_across_its_line
the gate ignores speed limits: test/systems/zones/test_speed_limits.py::test_the_gate_limits_a_command_from_any_controller
the gate ignores the rectangle: test/safety/test_rectangle.py::test_a_robot_that_restarts_in_an_aisle_lets_no_controller_spin_it
the gate ignores the speed limits of an update: test/systems/site_updates/test_updates.py::test_the_gate_limits_any_command_in_a_new_slow_zone
the gate passes a late command: test/safety/test_gate.py::test_command_passes_only_in_the_period_of_its_step[1-0.0]
the gate passes any speed: test/safety/test_gate.py::test_excessive_command_is_scaled_down_along_its_arc
the gateway takes any token: test/ground_station/gateway/test_gateway_http.py::test_nothing_is_read_or_changed_without_the_token[Bearer]
the joint stage ends while a robot may be parked: test/systems/site_updates/test_parking_areas.py::test_the_last_report_waits_for_a_robot_that_was_parked_after_its_own
the leader reclaims from a robot inside: test/systems/zones/test_capacity.py::test_a_holder_that_falls_silent_on_its_way_in_keeps_its_place
the lease of a task never expires: test/systems/tasks/board/test_task_board.py::test_silence_of_a_holder_that_is_apart_frees_lanes_but_no_stops[task0-stranded]
the ledger is not stored: test/robot/test_membership.py::test_a_robot_that_cannot_store_the_ledger_acknowledges_nothing
the limit of a zone ignores the corners: test/worlds/test_true_bodies.py::test_no_corner_exceeds_the_limit_of_a_zone[0.0]
the log forgets old sites: test/systems/site_updates/test_folders.py::test_no_number_of_updates_makes_an_old_site_new
the log takes a part of a batch: test/ground_station/gateway/test_swarm_client.py::test_the_log_takes_all_tasks_of_an_order_or_none
the offset of a plane is rounded down: test/safety/test_planes.py::test_a_receiver_learns_no_more_than_what_binds_the_sender
the oldest certificate counts: test/agreement/test_byzantine.py::test_protocol_passes_each_scripted_attack[newest_binds]
the path before a scan does not count: test/safety/test_teammate_rule.py::test_a_robot_that_has_just_driven_far_waits_for_a_teammate_that_may_act_on_an_older_scan
the path ignores commands: test/safety/test_teammate_rule.py::test_a_robot_that_has_just_driven_far_waits_for_a_teammate_that_may_act_on_an_older_scan
the path ignores the command timeout: test/safety/test_teammate_rule.py::test_commands_alone_bound_the_path_and_the_time_to_rest[vehicle0]
the recorder keeps answers from between two calls: test/flight_record/test_flight_replay.py::test_a_look_at_the_disk_between_two_ticks_does_not_shift_the_answers_of_the_next
the region of a lost robot ignores its lease: test/safety/test_shield_rules.py::test_the_region_of_a_lost_robot_is_smaller_only_if_its_last_links_are_known[False]
the region of a lost robot rests on dropped links: test/safety/test_shield_rules.py::test_the_region_of_a_lost_robot_is_smaller_only_if_its_last_links_are_known[False]
the robot keeps a cancelled order: test/robot/test_arm_orders.py::test_a_failed_check_cancels_an_earlier_order_but_no_later_one
the seen floor ignores the scanner's error: test/safety/test_rectangle.py::test_a_rover_stops_before_a_wall_that_its_last_scan_has_placed_too_far
the shield ignores a stop: test/safety/test_shield.py::test_a_stop_overrules_the_request[reason3]
the shield ignores an announced stop: test/safety/test_shield.py::test_an_announced_stop_is_kept_and_cannot_be_shortened
the shield ignores stale neighbours: test/safety/test_shield.py::test_stale_data_stops_the_setpoint_although_the_caller_names_no_stop
the shield keeps the old walls: test/systems/site_updates/test_updates.py::test_a_robot_drives_around_a_new_wall_and_through_one_that_is_gone[kinematic]
the shield's gate has no rectangle: test/safety/test_rectangle.py::test_a_robot_that_restarts_in_an_aisle_lets_no_controller_spin_it
the shield's gate has no teammates: test/worlds/test_dead_spots.py::test_a_robot_without_contact_stops_in_time_and_a_joystick_fetches_it_slowly
the tick sends a command that the gate has not recorded: test/safety/test_rectangle.py::test_a_robot_that_restarts_in_an_aisle_lets_no_controller_spin_it
the tokens of a new owner begin anew: test/systems/squads/test_parts.py::test_acquired_dock_starts_empty_with_higher_tokens_and_a_job_resumes
the trajectory of PX4 ignores its speed limits: test/vehicles/test_mavlink_pilot.py::test_setpoint_climbs_no_faster_than_px4_may
the upper drone does not wait for the lower: test/safety/test_columns.py::test_lower_of_two_stacked_drones_is_down_before_the_upper_descends_to_it
the view of a teammate is not shrunk: test/robot/test_shared_views.py::test_an_old_view_frees_nothing
the wall margin shrinks at once: test/safety/test_wall_margin.py::test_a_measured_error_widens_the_margin_until_it_has_decayed
the work of a round can be taken: test/systems/tasks/board/test_task_board.py::test_silence_of_a_holder_that_is_apart_frees_lanes_but_no_stops[task1-waiting]
thin obstacles between beams are ignored: test/safety/test_shield_rules.py::test_a_scan_frees_no_space_in_which_the_thinnest_obstacle_fits_between_two_beams
tokens continue from the recovered copy: test/systems/shared_log/test_fleet_log.py::test_forced_log_continues_from_the_best_copy_and_fences_the_returning_voter
two poses of one tick discredit the twist: test/robot/test_twist_check.py::test_two_poses_with_the_stamp_of_one_tick_do_not_discredit_the_twist
unacknowledged travel ignores announced planes: test/safety/test_planes.py::test_unacknowledged_travel_leaves_a_way_out_to_a_neighbour_that_has_followed_a_plane
unacknowledged travel is not limited: test/safety/test_shield_rules.py::test_a_robot_that_is_not_heard_travels_less_than_its_distance_from_a_neighbour
uncertainty does not grow with age: test/safety/test_shield_rules.py::test_uncertainty_covers_the_age_of_a_state_and_the_own_command_timeout[rover]
uncertainty omits the command timeout: test/safety/test_shield_rules.py::test_uncertainty_covers_the_age_of_a_state_and_the_own_command_timeout[jackal]
unheard robots are ignored: test/robot/test_membership.py::test_others_wait_for_a_robot_that_nobody_has_heard_until_it_is_declared_away
unheard rovers do not back out: test/robot/test_backing_out.py::test_a_distant_lay_by_is_found_with_few_queries_in_each_tick
unmapped walls have no certificate: test/safety/test_sight_cells.py::test_no_move_brings_a_possible_link_within_its_margin_of_a_wall
unmapped walls have no fallback: test/safety/test_sight_cells.py::test_no_move_brings_a_possible_link_within_its_margin_of_a_wall
voters change at once: test/agreement/test_settings.py::test_changing_two_voters_or_removing_the_last_is_rejected
votes are not verified: test/agreement/test_byzantine.py::test_two_attackers_together_achieve_nothing[silent+forges]
wall cells are points: test/safety/test_sight_cells.py::test_no_move_brings_a_possible_link_within_its_margin_of_a_wall
walls constrain nothing: test/safety/test_shield_rules.py::test_a_robot_stops_before_a_mapped_wall
yield requests are not followed: test/robot/test_yield_requests.py::test_robot_yields_to_the_requester_with_the_least_remaining_distance[left0-1000000-2]
zones ignore reported position errors: test/systems/zones/test_speed_limits.py::test_a_reported_position_error_widens_every_zone
