"""Each scenario is a function that sends valid requests through the clients of a Sequence, `s`."""
