namespace KvStore.Commands.Sessions;

/// <summary>The wait of a follower's linearizable reads for one position of the leader, which they share.</summary>
/// <param name="question">The number of the question that fetches it.</param>
/// <param name="since">The timestamp of the first read.</param>
internal sealed class ReadWait(long question, long since) : IAdmissionWait
{
    public long Question => question;

    public long Since => since;

    public bool IsOver { get; set; }

    public bool IsBlocked => false;

    public bool IsWoken => true;
}
