using KvStore.Commands.Sessions;

namespace KvStore.Commands.Remote.Caller;

/// <summary>The reads that share one barrier. They had all arrived before it was sent.</summary>
internal sealed class BarrierWait : IAdmissionWait
{
    /// <summary>A connection has one batch at a time, so the limit of clients bounds this.</summary>
    public List<ClientSession> Readers { get; } = [];

    /// <summary>How its request ended, if it has not run.</summary>
    public Bounce? Failure { get; set; }

    public bool IsOver { get; set; }

    public bool IsBlocked => false;

    public bool IsWoken => true;
}
