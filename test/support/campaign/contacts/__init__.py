"""The contact search: faults are aimed at the moments at which robots are closest. See bench/campaigns/contacts.py."""
