namespace KvStore.Protocol.Resp;

/// <summary>Accounts for a <see cref="ReplyBuffer"/> that grows beyond what every connection keeps.</summary>
public interface IReplyClaim
{
    /// <summary>Called before the buffer grows for a long reply.</summary>
    /// <param name="sizeBytes">The new size.</param>
    /// <param name="valueBytes">The part of the reply that is about to be written.</param>
    /// <param name="isDirect">True if the reply is neither relayed nor part of another.</param>
    /// <exception cref="ReplyTooLongException">There is no room now.</exception>
    void Admit(int sizeBytes, int valueBytes, bool isDirect);

    /// <summary>Chooses the size for a measured reply, before <see cref="Admit"/>; null to grow step by step.</summary>
    /// <param name="leastBytes">A size that is probably enough.</param>
    /// <param name="ampleBytes">The size at which doubling would end.</param>
    /// <param name="isDirect">As above.</param>
    /// <exception cref="ReplyTooLongException">There is no room now.</exception>
    int? ChooseSize(int leastBytes, int ampleBytes, bool isDirect) => null;

    /// <summary>Reports the new size, or 0 if the buffer is small again.</summary>
    void OnResized(int sizeBytes);
}
