"""Fleet deployment: one folder per robot, generated on one computer, copied to the robots and checked on both."""
