using System.Net.Sockets;

namespace KvStore.Loop;

/// <summary>Waits for many sockets at once. Any thread may wake it; the rest is used by one thread.</summary>
internal interface IPoller : IDisposable
{
    /// <summary>Watches a socket, which must stay open until it is removed.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="events">The events to report. An error or a hang-up is reported too.</param>
    /// <param name="name">Identifies its events; not 0.</param>
    void Add(Socket socket, PollEvents events, long name);

    /// <summary>Watches a socket for other events.</summary>
    void Change(Socket socket, PollEvents events, long name);

    /// <summary>No longer watches a socket.</summary>
    void Remove(Socket socket);

    /// <summary>Ends the current wait, or else the next one.</summary>
    void Wake();

    /// <summary>Waits until a socket is ready.</summary>
    /// <param name="timeoutMs">For how long at most; 0 to look only, −1 without end.</param>
    /// <returns>The number of reports, for <see cref="Ready"/>.</returns>
    int Wait(int timeoutMs);

    /// <summary>One of the reports of the last wait; false for the waker.</summary>
    bool Ready(int index, out long name, out PollEvents events);
}
