"""The parts of test_sequences.py. The requests are in `scenarios`; the other modules generate, send and check them."""
