using System.Diagnostics.CodeAnalysis;
using System.Xml.Linq;
using KvStore.Client;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace KvStore.DataProtection;

/// <summary>A key ring as Microsoft stores it in Redis: a list with the XML of each key and revocation.</summary>
[SuppressMessage("Usage", "VSTHRD002", Justification = "The interface blocks. Replies need no thread of the caller.")]
internal sealed class KeyRingList(KvClient client, string key) : IXmlRepository
{
    // A damaged element throws: it may be a revocation, so skipping it is not safe.
    public IReadOnlyCollection<XElement> GetAllElements() =>
        [.. client.ListRangeAsync(key).GetAwaiter().GetResult().Select(static xml => XElement.Parse(xml.ToString()))];

    public void StoreElement(XElement element, string friendlyName) =>
        client.ListPushAsync(key, element.ToString(SaveOptions.DisableFormatting)).GetAwaiter().GetResult();
}
