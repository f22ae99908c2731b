"""The results of the benchmarks keep their released JSON keys."""

from contract import assert_still_offered


def test_the_released_keys_of_the_benchmark_results_remain():
    assert_still_offered("bench")
