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

    [Fact]
    public void Become_replaces_the_handler_until_the_actor_restarts()
    {
        var actor = Start();
        Sys.EventStream.Subscribe(TestActor, typeof(UnhandledMessage));
        Have(actor, static self => self.Switch(static message => message is "fail" ? throw new Fault("fault") : false));
        actor.Tell("before");
        ExpectMsg<UnhandledMessage>().Message.ShouldBe("before");
        actor.Tell("fail");
        actor.Tell("after");
        ExpectMsg("after");
    }

    [Fact]
    public void A_child_can_tell_its_parent()
    {
        var parent = Start();
        StartChild(parent, "child").Tell(new Do(static self => self.Diary.Tell(self.Ctx.Parent)));
        ExpectMsg(parent);
    }
}
