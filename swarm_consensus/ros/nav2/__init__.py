"""Calls the actions and services of Nav2's servers, for the robot node's `nav2_client`."""
