using System.Runtime.CompilerServices;

namespace KvStore.Actors;

/// <summary>
/// A user queue, a system queue and one flag that says whether a thread runs the actor. The thread that turns the flag
/// from idle to busy owns the actor until it turns it back; all others only enqueue. After going idle the owner looks
/// again, because a producer may have linked a message while the flag was still busy.
/// </summary>
internal sealed class Mailbox : IThreadPoolWorkItem
{
    /// <summary>
    /// Actors that run each other on one stack: beyond this the next goes to its dispatcher, before the stack ends.
    /// </summary>
    private const int MaxNestedRuns = 32;

    private const int Idle = 0;
    private const int Busy = 1;

    [ThreadStatic]
    private static int t_nestedRuns;

    private readonly ActorCell _cell;
    private readonly MessageDispatcher _dispatcher;
    private readonly int _throughput;
    private MailboxQueue _user = new(new MailboxNode(null, null));
    private MailboxQueue _system = new(new MailboxNode(null, null));

    // Written by the thread that changes it with a CAS; everything below it by the owner of the flag only.
    private int _status;
    private int _suspensions;

    internal Mailbox(ActorCell cell, MessageDispatcher dispatcher)
    {
        _cell = cell;
        _dispatcher = dispatcher;
        _throughput = dispatcher.Throughput;
    }

    internal MessageDispatcher Dispatcher => _dispatcher;

    /// <summary>True when no thread runs the actor or is about to.</summary>
    internal bool IsIdle => Volatile.Read(ref _status) == Idle;

    private bool IsSuspended => Volatile.Read(ref _suspensions) > 0;

    /// <summary>Called from any thread.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Post(object message, IActorRef? sender)
    {
        if (_dispatcher.RunsOnCaller && TryRunOnCaller(message, sender))
            return;
        _user.Enqueue(new MailboxNode(message, sender));
        Wake();
    }

    /// <summary>
    /// Called from any thread. System messages never run on the caller, so that a stop does not nest.
    /// </summary>
    internal void PostSystem(SystemMessage message)
    {
        _system.Enqueue(new MailboxNode(message, null));
        Wake();
    }

    /// <summary>Called by the running actor only.</summary>
    internal void Suspend() => _suspensions++;

    /// <summary>Called by the running actor only; true when user messages flow again.</summary>
    internal bool Resume()
    {
        if (_suspensions > 0)
            _suspensions--;
        return _suspensions == 0;
    }

    /// <summary>Lets everything through, to dead letters: the actor has stopped.</summary>
    internal void ResumeForGood() => _suspensions = 0;

    void IThreadPoolWorkItem.Execute() => Run(null, null);

    private bool TryChange(int from, int to) =>
        Volatile.Read(ref _status) == from && Interlocked.CompareExchange(ref _status, to, from) == from;

    private void Wake()
    {
        // The link above must be visible before the flag is read, or the owner's last look and ours miss each other.
        Interlocked.MemoryBarrier();
        if (TryChange(Idle, Busy))
            _dispatcher.Schedule(this);
    }

    /// <summary>True when the message has been handled or enqueued.</summary>
    private bool TryRunOnCaller(object message, IActorRef? sender)
    {
        if (t_nestedRuns >= MaxNestedRuns || !TryChange(Idle, Busy))
            return false;
        if (_user.IsUntouched && _system.IsUntouched && !IsSuspended)
        {
            Run(message, sender);
        }
        else
        {
            _user.Enqueue(new MailboxNode(message, sender));
            Run(null, null);
        }
        return true;
    }

    private void Run(object? message, IActorRef? sender)
    {
        var outer = ActorCell.Current;
        ActorCell.Current = _cell;
        t_nestedRuns++;
        var again = false;
        try
        {
            var left = _throughput;
            if (message is not null)
            {
                left--;
                _cell.Invoke(message, sender);
            }
            do
            {
                again = HandleUpTo(left);
                if (again)
                    break;
                Volatile.Write(ref _status, Idle);
                Interlocked.MemoryBarrier();
            }
            while ((_system.HasItems || (!IsSuspended && _user.HasItems))
                && Interlocked.CompareExchange(ref _status, Busy, Idle) == Idle);
        }
        finally
        {
            t_nestedRuns--;
            ActorCell.Current = outer;
        }
        if (again)
            _dispatcher.Schedule(this);
    }

    /// <summary>True when messages are left over because the turn is used up; the flag then stays busy.</summary>
    private bool HandleUpTo(int left)
    {
        while (true)
        {
            while (_system.TryDequeue(out var system, out _))
                _cell.InvokeSystem((SystemMessage)system);
            if (IsSuspended)
                return false;
            if (left-- <= 0)
                return _user.HasItems;
            if (!_user.TryDequeue(out var message, out var sender))
                return false;
            _cell.Invoke(message, sender);
        }
    }
}
