using KvStore.Node.Shards;

namespace KvStore.Node.Tests.Store;

public sealed class ProcessorUseTests
{
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(100);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Work_on_another_thread_counts_only_if_the_node_has_the_process_to_itself(bool isEmbedded)
    {
        var meter = ProcessorUse.MeterOf(TimeProvider.System, isEmbedded);
        var application = new Thread(static () =>
        {
            var own = new ThreadTimes();
            for (var spins = 0; spins < 10_000_000 && own.Read() < Work; spins++)
                Thread.SpinWait(100);
        });
        var before = meter();

        application.Start();
        application.Join();

        (meter() - before > Work / 2).ShouldBe(!isEmbedded);
    }

    [Fact]
    public void An_embedded_node_counts_the_work_of_its_store()
    {
        var meter = ProcessorUse.MeterOf(TimeProvider.System, isEmbedded: true);
        for (var spins = 0; spins < 10_000_000 && meter() == TimeSpan.Zero; spins++)
            Thread.SpinWait(100);

        meter().ShouldBeGreaterThan(TimeSpan.Zero);
    }
}
