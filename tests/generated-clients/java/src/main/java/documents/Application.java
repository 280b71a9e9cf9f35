package documents;

import org.openapitools.client.ApiClient;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Connects the generated client to the server of CHARTER_URL. */
@SpringBootApplication
class Application {
    @Bean
    ApiClient charter(@Value("${charter.url}") String url, @Value("${charter.token}") String token) {
        ApiClient client = new ApiClient();
        client.updateBaseUri(url);
        return client.setRequestInterceptor(request -> request.header("Authorization", "Bearer " + token));
    }
}
