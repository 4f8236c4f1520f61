using KvStore.Client;

namespace KvStore.Simulator.Cluster;

/// <summary>A client's connection.</summary>
internal interface IClientConnection
{
    /// <summary>Called for each reply, in order.</summary>
    Action<Reply>? Replied { get; set; }

    /// <summary>Called once when the connection has come to its end, whichever side ended it.</summary>
    Action? Broken { get; set; }

    /// <summary>Called with the first reply after the hang-up; with null if the node closes instead.</summary>
    Action<Reply?>? Unread { get; set; }

    /// <summary>True once nothing more can be sent.</summary>
    bool IsBroken { get; }

    /// <summary>Sends whole requests. The replies to the ones before must have come.</summary>
    void Send(ReadOnlyMemory<byte> requests);

    /// <summary>The client hangs up; requests in flight may run, but their replies reach no client.</summary>
    void HangUp();

    /// <summary>Lets the node know that the client has gone, as the end of a socket's input does.</summary>
    void Close();
}
