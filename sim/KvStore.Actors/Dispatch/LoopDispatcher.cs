using KvStore.Loop;

namespace KvStore.Actors;

/// <summary>
/// Runs its actors on the thread of one <see cref="PollLoop"/> and on no other; <c>type = LoopDispatcher</c>. A Tell
/// from that thread runs an idle actor at once, and one from elsewhere wakes the loop. Where the system has no epoll
/// the type stands for <c>CallingThreadDispatcher</c>. Akka.NET has nothing like it.
/// </summary>
public sealed class LoopDispatcher : MessageDispatcher
{
    internal LoopDispatcher(string id, int throughput, Action<Exception> onError)
        : base(id, throughput) => Loop = new PollLoop("kv-loop", TimeProvider.System, onError);

    /// <inheritdoc/>
    public override bool RunsOnCaller => PollLoop.Current == Loop;

    internal PollLoop Loop { get; }

    /// <summary>The loop on which an actor runs, for the sockets that bring its messages; null for none.</summary>
    public static PollLoop? LoopOf(IActorRef actor) =>
        actor is LocalActorRef { Cell.Mailbox.Dispatcher: LoopDispatcher dispatcher } ? dispatcher.Loop : null;

    /// <summary>Sends what the caller's turn has told other nodes so far, ahead of the turn's end.</summary>
    public static void SendDeferred() => Turn.Flush();

    /// <inheritdoc/>
    public override void Schedule(IThreadPoolWorkItem mailbox) => Loop.Post(mailbox);
}
