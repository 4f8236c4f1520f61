using KvStore.Core.Flow;

namespace KvStore.Serving.Sessions;

/// <summary>The wait of a follower's linearizable reads for one position of the leader, which they share.</summary>
/// <param name="question">The number of the question that fetches it.</param>
/// <param name="since">The timestamp of the first read.</param>
internal sealed class ReadWait(long question, long since) : Wait("leader")
{
    public long Question => question;

    public long Since => since;
}
