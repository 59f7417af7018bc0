"""The task board in the replicated log: its rules, its history, and how tasks are checked and submitted."""
