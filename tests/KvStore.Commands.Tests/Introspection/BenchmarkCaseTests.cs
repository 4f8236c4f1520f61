using KvStore.Bench.Scaling;

namespace KvStore.Commands.Tests.Introspection;

public sealed class BenchmarkCaseTests
{
    [Fact]
    public void Every_data_command_has_a_case_in_the_benchmark_of_large_keys() => Cases.Missing().ShouldBeEmpty();
}
