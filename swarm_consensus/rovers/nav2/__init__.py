"""What the robot knows of Nav2, without ROS: its error codes, and the parameters that conflict with the shield."""
