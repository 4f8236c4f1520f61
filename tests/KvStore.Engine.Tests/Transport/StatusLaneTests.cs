using KvStore.EndToEnd.Tests.Processes;
using KvStore.Engine.Transport;

namespace KvStore.Engine.Tests.Transport;

public sealed class StatusLaneTests
{
    [Theory]
    [InlineData("S", true)]
    [InlineData("h", true)]
    [InlineData("M", false)]
    [InlineData("<", false)]
    public void Only_signs_of_life_that_are_sent_to_a_store_may_overtake_data(string manifest, bool isStatus)
    {
        var message = AkkaPdus.Payload(6100, manifest, [1, 2, 3]);

        IsStatus(message).ShouldBe(isStatus);
        IsStatus(AkkaPdus.Selection(TestNode.InboxPath, message)).ShouldBe(isStatus);
        IsStatus(AkkaPdus.Publish("topic", message)).ShouldBeFalse();
    }

    [Theory]
    [InlineData(1_000_000, 8_000_000, true)]
    [InlineData(1_000_000, 100, false)]
    [InlineData(100_000, 8_000_000, false)]
    [InlineData(20_000, 100_000, false)]
    public void They_overtake_only_a_backlog_that_is_moving(long stepBytes, long waitingBytes, bool overtakes)
    {
        var time = new SteppedTime();
        var progress = new SendProgress(time);
        for (; time.HalfSeconds < 4; time.HalfSeconds++)
            progress.IsMovingBacklog((time.HalfSeconds * stepBytes, waitingBytes));

        progress.IsMovingBacklog((4 * stepBytes, waitingBytes)).ShouldBe(overtakes);
    }

    [LinuxFact]
    public void A_busy_signal_overtakes_a_write_that_waits_for_the_store_and_not_for_the_network()
    {
        var signal = AkkaPdus.Selection(TestNode.InboxPath, AkkaPdus.Payload(6100, "b", [1]));

        PduChannel.IsBusySignal(AkkaPdus.Envelope("to", TestNode.InboxPath, signal)).ShouldBeTrue();
        SendProgress.IsHeldHere((0, 100), (0, 100)).ShouldBeTrue();
        SendProgress.IsHeldHere((0, 100), (0, 5_000)).ShouldBeFalse();
        SendProgress.IsHeldHere((0, 0), (0, 0)).ShouldBeFalse();
    }

    private static bool IsStatus(byte[] payload) =>
        PduChannel.IsStatus(AkkaPdus.Envelope("to", TestNode.InboxPath, payload));

    private sealed class SteppedTime : TimeProvider
    {
        public long HalfSeconds { get; set; }

        public override long TimestampFrequency => 2;

        public override long GetTimestamp() => HalfSeconds;
    }
}
