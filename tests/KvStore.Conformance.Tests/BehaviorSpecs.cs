using KvStore.Conformance.Fixtures;

namespace KvStore.Conformance;

public sealed class BehaviorSpecs : Spec
{
    [Fact]
    public void A_message_that_nobody_handles_is_published()
    {
        var actor = Start();
        Sys.EventStream.Subscribe(TestActor, typeof(UnhandledMessage));
        actor.Tell(new Do(static self => self.Refuse("strange")));
        var unhandled = ExpectMsg<UnhandledMessage>();
        unhandled.Message.ShouldBe("strange");
        unhandled.Recipient.ShouldBe(actor);
        unhandled.Sender.ShouldBe(TestActor);
    }
}
